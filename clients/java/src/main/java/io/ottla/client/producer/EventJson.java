package io.ottla.client.producer;

import io.ottla.client.Header;
import io.ottla.client.OttlaException;
import io.ottla.client.producer.ProducerConfig.Compression;
import io.ottla.client.wire.Json;
import io.ottla.client.wire.JsonText;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Utf8;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** Writes records as the JSON of {@code POST /events}. Stateless. */
final class EventJson {
  private static final long MAX_TIMESTAMP = 999_999_999_999_999_999L;
  private static final int MAX_ID_BYTES = 256;
  private static final int COMPRESS_FROM_BYTES = 1_024;

  private EventJson() {}

  /**
   * Returns the event's members and its closing brace. The sender puts the partition before them.
   *
   * @throws OttlaException with the code {@code invalid_record}
   */
  static byte[] members(ProducerRecord record, long timestamp) {
    if (timestamp < 0 || timestamp > MAX_TIMESTAMP) {
      throw invalid("The timestamp " + timestamp + " is out of range.");
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(("\"timestamp\":" + timestamp).getBytes(StandardCharsets.UTF_8));
    if (record.id() != null) {
      write(out, "id", Json.write(checkedId(record.id())));
    }
    if (record.delayMs() != 0) {
      write(out, "delay_ms", Json.write(record.delayMs()));
    }
    if (record.key() != null) {
      Map.Entry<String, String> key = textOrBase64("key", record.key());
      write(out, key.getKey(), Json.write(key.getValue()));
    }
    if (record.value() != null && JsonText.isOneValue(record.value())) {
      write(out, "value", record.value());
    } else if (record.value() != null) {
      write(out, "value_base64", Json.write(Base64.getEncoder().encodeToString(record.value())));
    }
    if (!record.headers().isEmpty()) {
      writeHeaders(out, record.headers());
    }
    out.write('}');
    return out.toByteArray();
  }

  private static void write(ByteArrayOutputStream out, String name, byte[] json) {
    out.writeBytes((",\"" + name + "\":").getBytes(StandardCharsets.UTF_8));
    out.writeBytes(json);
  }

  private static String checkedId(String id) {
    int bytes = wellFormed(id).getBytes(StandardCharsets.UTF_8).length;
    if (bytes == 0 || bytes > MAX_ID_BYTES) {
      throw invalid("An id must have 1 to " + MAX_ID_BYTES + " bytes, not " + bytes + ".");
    }
    return id;
  }

  /** Writes texts with different names as an object, which is shorter than the list. */
  private static void writeHeaders(ByteArrayOutputStream out, List<Header> headers) {
    var list = headers.stream().map(EventJson::header).toList();
    Map<Object, @Nullable Object> texts = new LinkedHashMap<>();
    list.forEach(header -> texts.put(header.get("name"), header.get("value")));
    boolean plain = texts.size() == list.size() && !texts.containsValue(null);
    write(out, plain ? "headers" : "header_list", Json.write(plain ? texts : list));
  }

  private static Map<String, @Nullable Object> header(Header header) {
    Map<String, @Nullable Object> members = new LinkedHashMap<>();
    members.put("name", wellFormed(header.name()));
    if (header.value() == null) {
      members.put("value", null);
    } else {
      Map.Entry<String, String> value = textOrBase64("value", header.value());
      members.put(value.getKey(), value.getValue());
    }
    return members;
  }

  private static Map.Entry<String, String> textOrBase64(String name, byte[] bytes) {
    return Utf8.isValid(bytes)
        ? Map.entry(name, new String(bytes, StandardCharsets.UTF_8))
        : Map.entry(name + "_base64", Base64.getEncoder().encodeToString(bytes));
  }

  private static String wellFormed(String text) {
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw invalid("An id or a header's name holds half a surrogate pair.");
    }
    return text;
  }

  private static OttlaException invalid(String message) {
    return OttlaException.of("invalid_record", message);
  }

  /** Returns a request with the members of the head, and with at least one record. */
  static Request request(Map<String, Object> head, List<Pending> records, Compression compression) {
    var body = new ByteArrayOutputStream(records.stream().mapToInt(Pending::sizeBytes).sum());
    byte[] object = Json.write(head);
    body.write(object, 0, object.length - 1); // without the closing brace
    String before = ",\"events\":[";
    for (Pending record : records) {
      String opening = before + "{\"partition\":" + record.partition + ",";
      body.writeBytes(opening.getBytes(StandardCharsets.UTF_8));
      body.writeBytes(record.members);
      before = ",";
    }
    body.writeBytes("]}".getBytes(StandardCharsets.UTF_8));
    return compression == Compression.GZIP && body.size() >= COMPRESS_FROM_BYTES
        ? Request.post("events").json(gzip(body)).header("Content-Encoding", "gzip")
        : Request.post("events").json(body.toByteArray());
  }

  private static byte[] gzip(ByteArrayOutputStream plain) {
    ByteArrayOutputStream packed = new ByteArrayOutputStream(plain.size() / 4);
    try (OutputStream out = new FastGzip(packed)) {
      plain.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return packed.toByteArray();
  }

  /** A gzip stream that prefers speed, since events compress well at any level. */
  private static final class FastGzip extends GZIPOutputStream {
    FastGzip(OutputStream out) throws IOException {
      super(out, 8_192);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }
}
