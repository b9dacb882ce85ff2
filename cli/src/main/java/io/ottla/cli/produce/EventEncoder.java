package io.ottla.cli.produce;

import io.ottla.cli.consume.LineEnd;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.cluster.serving.append.Event;
import io.ottla.http.codec.EventJson;
import io.ottla.http.json.Json;
import io.ottla.http.json.JsonBuffer;
import io.ottla.platform.json.Ascii;
import io.ottla.platform.json.JsonScanner.ScanResult;
import io.ottla.platform.json.Utf8;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes events as the lines of an upload. Not thread-safe. */
final class EventEncoder {
  private final ProducerRecord template;
  private final int partitionCount;

  /** Supplies the partition of events with neither key nor partition, and missing timestamps. */
  private final RoundRobinPartitioner partitioner;

  private final JsonBuffer out = new JsonBuffer(0);

  /**
   * Creates an encoder for a topic.
   *
   * @param template the fields of the options, which take precedence; its headers are appended
   */
  EventEncoder(ProducerRecord template, int partitionCount) {
    this.template = template;
    this.partitionCount = partitionCount;
    this.partitioner = new RoundRobinPartitioner(partitionCount, System::currentTimeMillis);
  }

  /**
   * Returns the line for an event, with its line feed. The next call overwrites it.
   *
   * @param number the number of the event's record in the input, from 1
   * @param isJson whether the value is known to be JSON without a line feed or space around it
   */
  JsonBuffer encode(Event event, long number, LineEnd lineEnd, boolean isJson) {
    partitioner.advance();
    out.truncateTo(0);
    long timestampMs =
        event.timestampMs() == Event.NO_TIMESTAMP ? partitioner.timestampMs() : event.timestampMs();
    out.raw("{\"timestamp\":")
        .number(Objects.requireNonNullElse(template.timestamp(), timestampMs));
    String id =
        template.id() == null ? event.id() : template.id() + (number == 1 ? "" : "#" + number);
    if (id != null) {
      out.raw(",\"id\":").string(id);
    }
    // Without one, the server partitions by key or id.
    if (template.partition() != null || (id == null && event.key() == null)) {
      int own =
          event.partition() == null ? partitioner.partition() : event.partition() % partitionCount;
      out.raw(",\"partition\":").number(Objects.requireNonNullElse(template.partition(), own));
    }
    writeKey(out, event);
    writeValue(out, event, isJson);
    writeIfPositive(out, "key_schema_id", event.encoding().keySchemaId());
    writeIfPositive(out, "schema_id", event.encoding().schemaId());
    writeIfPositive(out, "delay_ms", template.delayMs() > 0 ? template.delayMs() : event.delayMs());
    List<Header> headers = headers(event, lineEnd);
    if (!headers.isEmpty()) {
      EventJson.writeHeaders(out, headers);
    }
    return out.raw("}\n");
  }

  private static void writeIfPositive(JsonBuffer out, String name, long number) {
    if (number > 0) {
      out.raw(',').string(name).raw(':').number(number);
    }
  }

  private static void writeKey(JsonBuffer out, Event event) {
    byte[] key = toBytes(event.key());
    if (key != null && event.encoding().isKeyJson()) {
      out.raw(",\"key\":").raw(key, 0, key.length).replaceLineBreaks(0);
    } else if (key != null && Utf8.isValid(key, 0, key.length)) {
      out.raw(",\"key\":").string(key, 0, key.length);
    } else if (key != null) {
      out.raw(",\"key_base64\":").base64(ByteBuffer.wrap(key));
    }
  }

  private static void writeValue(JsonBuffer out, Event event, boolean isJson) {
    ByteBuffer value = event.value();
    if (value == null) {
      out.raw(event.isValueOmitted() ? "" : ",\"value\":null");
      return;
    }
    int mark = out.lengthBytes();
    int from = out.raw(",\"value\":").lengthBytes();
    if (!isEmbeddable(out.raw(value).array(), from, out.lengthBytes(), isJson)) {
      out.truncateTo(mark);
      out.raw(",\"value_base64\":").base64(value);
    }
  }

  /** Saves a second scan of JSON that is too short to be nested too deeply. */
  private static boolean isEmbeddable(byte[] bytes, int from, int to, boolean isJson) {
    int maxDepth = Json.MAX_DEPTH - 1; // The event's own object takes up one level.
    if (!isJson || to - from > 2 * maxDepth) {
      return Json.scanEmbeddable(bytes, from, to, maxDepth) == ScanResult.ONE_LINE;
    }
    return Ascii.indexOf(bytes, from, to, (byte) '\r') == to;
  }

  static byte @Nullable [] toBytes(@Nullable ByteBuffer buffer) {
    return buffer == null ? null : new JsonBuffer(buffer.remaining()).raw(buffer).toByteArray();
  }

  /** The server itself replaces the header for an id or a delay. */
  private List<Header> headers(Event event, LineEnd lineEnd) {
    List<Header> headers = new ArrayList<>(event.headers());
    for (var header : template.headers()) {
      headers.removeIf(
          own -> own.name().equals(DueTime.HEADER) && header.name().equals(own.name()));
      headers.add(new Header(header.name(), header.value()));
    }
    var terminator = lineEnd.header();
    if (terminator != null) {
      headers.add(new Header(terminator.name(), terminator.value()));
    }
    return headers;
  }
}
