package io.ottla.http.codec;

import io.ottla.http.json.Json;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.Utf8;
import io.ottla.http.problem.Problem;
import io.ottla.platform.result.Appended;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes records and the outcomes of appends as the contract's JSON.
 *
 * <p>A stored value that is exactly one JSON value is written as it is, byte for byte. Any other
 * value is written as {@code value_base64}, or on request as {@code value_text}. So is the stored
 * text {@code null}, as {@code "value":null} says that there is no value. Values are copied into
 * the answer first and checked there, so that they are read once.
 */
public final class EventJson {
  private static final byte[] TIMESTAMP = ",\"timestamp\":".getBytes(StandardCharsets.US_ASCII);

  private EventJson() {}

  /** Writes a record as an event. */
  public static void writeEvent(JsonBuffer out, String topic, int partition, StoredRecord event) {
    writeEvent(out, startOf(topic, partition), event, false);
  }

  /**
   * Returns the bytes with which every event of a partition begins. See {@link
   * #writeEvent(JsonBuffer, byte[], StoredRecord, boolean)}.
   */
  public static byte[] startOf(String topic, int partition) {
    JsonBuffer out = new JsonBuffer(64);
    out.raw("{\"topic\":").string(topic);
    out.raw(",\"partition\":").number(partition);
    return out.raw(",\"offset\":").toByteArray();
  }

  /**
   * Writes a record as an event.
   *
   * @param start the bytes that {@link #startOf} returned
   * @param text whether a value that is UTF-8, but not JSON, is written as {@code value_text}
   */
  public static void writeEvent(JsonBuffer out, byte[] start, StoredRecord event, boolean text) {
    write(out, start, event, false, text);
  }

  /**
   * Writes a record as an event on one line. Line breaks between the value's tokens become spaces.
   */
  public static void writeEventLine(
      JsonBuffer out, byte[] start, StoredRecord event, boolean text) {
    write(out, start, event, true, text);
  }

  private static void write(
      JsonBuffer out, byte[] start, StoredRecord event, boolean oneLine, boolean text) {
    out.raw(start, 0, start.length).number(event.offset());
    out.raw(TIMESTAMP, 0, TIMESTAMP.length).number(event.timestampMs());
    writeKey(out, event.key());
    writeValue(out, event.value(), oneLine, text);
    writeHeaders(out, event.headers());
    out.raw('}');
  }

  /** Writes the answer to one event. */
  public static void writeCommitted(
      JsonBuffer out, String topic, EventResult.Committed event, OptionalLong idWindowMs) {
    out.raw("{\"topic\":").string(topic);
    out.raw(",\"partition\":").number(event.partition());
    out.raw(",\"offset\":").number(event.offset());
    out.raw(",\"timestamp\":").number(event.timestampMs());
    out.raw(event.repeated() ? ",\"committed\":true,\"repeated\":true" : ",\"committed\":true");
    writeIdWindow(out, idWindowMs);
    out.raw('}');
  }

  static void writeIdWindow(JsonBuffer out, OptionalLong idWindowMs) {
    if (idWindowMs.isPresent()) {
      out.raw(",\"id_window_ms\":").number(idWindowMs.getAsLong());
    }
  }

  /** Writes the answer to a batch, with one entry per event, in input order. */
  public static void writeBatchResult(JsonBuffer out, ProduceResult result) {
    out.raw("{\"topic\":").string(result.topic());
    out.raw(result.allCommitted() ? ",\"committed\":true" : ",\"committed\":false");
    writeIdWindow(out, result.idWindowMs());
    out.raw(",\"events\":[");
    List<EventResult> events = result.events();
    for (int i = 0; i < events.size(); i++) {
      if (i > 0) {
        out.raw(',');
      }
      switch (events.get(i)) {
        case EventResult.Committed event ->
            out.raw("{\"partition\":")
                .number(event.partition())
                .raw(",\"offset\":")
                .number(event.offset())
                .raw(event.repeated() ? ",\"repeated\":true}" : "}");
        case EventResult.Failed(int _, ServiceError refusal) -> writeFailed(out, refusal);
      }
    }
    out.raw("]}");
  }

  static void writeFailed(JsonBuffer out, ServiceError refusal) {
    boolean certainlyNot = refusal.appended().equals(Optional.of(Appended.NO));
    out.raw("{\"error\":{\"code\":\"").raw(Problem.nameOf(refusal.code()));
    out.raw(refusal.code().retriable() ? "\",\"retriable\":true" : "\",\"retriable\":false");
    for (ErrorDetail fact : refusal.attributes()) {
      if (fact instanceof ErrorDetail.Id(String id)) {
        out.raw(",\"id\":").string(id);
      }
    }
    out.raw(certainlyNot ? ",\"appended\":false}}" : ",\"appended\":\"unknown\"}}");
  }

  private static void writeKey(JsonBuffer out, @Nullable ByteBuffer key) {
    if (key == null) {
      out.raw(",\"key\":null");
      return;
    }
    int before = out.lengthBytes();
    out.raw(",\"key\":");
    if (!writeIfText(out, key)) {
      out.truncateTo(before);
      out.raw(",\"key_base64\":").base64(key);
    }
  }

  private static void writeValue(
      JsonBuffer out, @Nullable ByteBuffer value, boolean oneLine, boolean text) {
    if (value == null) {
      out.raw(",\"value\":null");
      return;
    }
    int before = out.lengthBytes();
    out.raw(",\"value\":");
    int from = out.lengthBytes();
    out.raw(value);
    switch (Json.oneValue(out.array(), from, out.lengthBytes())) {
      case NOT_JSON, BROKEN_NAME -> {
        out.truncateTo(before);
        writeOther(out, value, text);
      }
      case ONE_LINE -> {}
      case LINES -> {
        if (oneLine) {
          // JSON strings have no line breaks: those that are there lie between tokens.
          out.spacesForLineBreaks(from);
        }
      }
    }
  }

  /** Writes a value that is not JSON. */
  private static void writeOther(JsonBuffer out, ByteBuffer value, boolean text) {
    int before = out.lengthBytes();
    if (text && writeIfText(out.raw(",\"value_text\":"), value)) {
      return;
    }
    out.truncateTo(before);
    out.raw(",\"value_base64\":").base64(value);
  }

  private static boolean writeIfText(JsonBuffer out, ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(bytes.position(), copy);
    boolean text = Utf8.isValid(copy, 0, copy.length);
    if (text) {
      out.string(copy, 0, copy.length);
    }
    return text;
  }

  /** Writes headers as an object if it can hold all of them unchanged, else as a list. */
  private static void writeHeaders(JsonBuffer out, List<Header> headers) {
    if (headers.isEmpty()) {
      out.raw(",\"headers\":{}");
    } else if (fitAnObject(headers)) {
      out.raw(",\"headers\":{");
      for (int i = 0; i < headers.size(); i++) {
        byte[] content = Objects.requireNonNull(headers.get(i).value(), "fitAnObject");
        if (i > 0) {
          out.raw(',');
        }
        out.string(headers.get(i).name()).raw(':').string(content, 0, content.length);
      }
      out.raw('}');
    } else {
      writeHeaderList(out, headers);
    }
  }

  private static boolean fitAnObject(List<Header> headers) {
    Set<String> names = new HashSet<>();
    for (Header header : headers) {
      byte[] content = header.value();
      if (content == null
          || !names.add(header.name())
          || !Utf8.isValid(content, 0, content.length)) {
        return false;
      }
    }
    return true;
  }

  private static void writeHeaderList(JsonBuffer out, List<Header> headers) {
    out.raw(",\"header_list\":[");
    for (int i = 0; i < headers.size(); i++) {
      byte[] content = headers.get(i).value();
      out.raw(i > 0 ? ",{\"name\":" : "{\"name\":").string(headers.get(i).name());
      if (content == null) {
        out.raw(",\"value\":null}");
      } else if (Utf8.isValid(content, 0, content.length)) {
        out.raw(",\"value\":").string(content, 0, content.length).raw('}');
      } else {
        out.raw(",\"value_base64\":").base64(ByteBuffer.wrap(content)).raw('}');
      }
    }
    out.raw(']');
  }
}
