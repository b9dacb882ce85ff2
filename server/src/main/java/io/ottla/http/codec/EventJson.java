package io.ottla.http.codec;

import io.ottla.http.json.Json;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.fetch.reader.EventUids;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.DecodedValue;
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

/**
 * Writes records and produce results in the JSON format of the HTTP API.
 *
 * <p>A stored or decoded value that is exactly one JSON value is written verbatim. Any other value
 * is written as {@code value_base64} or, on request, as {@code value_text}. That includes the
 * stored text {@code null}, because {@code "value":null} means that there is no value. Values are
 * copied into the response buffer and validated there, so that the source is read only once.
 *
 * <p>Text is replaced by base64 if escapes would add more than {@link #MAX_ESCAPE_BYTES} to a key,
 * a value, or the values of all headers. Readers rely on that when they reserve memory.
 */
public final class EventJson {
  private static final byte[] TIMESTAMP = ",\"timestamp\":".getBytes(StandardCharsets.US_ASCII);

  private static final String KEY = ",\"key\":";
  private static final String NOT_EMBEDDABLE =
      "the value decodes to null, or has an unpaired surrogate";
  private static final String VALUE = ",\"value\":";

  private static final int MAX_ESCAPE_BYTES = 512 * 1024;

  /** The size up to which text cannot have too many escapes. */
  private static final int SHORT_TEXT_BYTES = MAX_ESCAPE_BYTES / 5;

  private EventJson() {}

  /** The partition that events were read from. Reuse it for all its events. Not thread-safe. */
  public static final class Source {
    /** The JSON with which every event of the partition starts. */
    private final byte[] prefix;

    private final EventUids uids;

    public Source(Topic topic, int partition) {
      JsonBuffer out = new JsonBuffer(64);
      out.raw("{\"topic\":").string(topic.name());
      out.raw(",\"partition\":").number(partition);
      this.prefix = out.raw(",\"offset\":").toByteArray();
      this.uids = new EventUids(topic, partition);
    }
  }

  /**
   * Writes a record as an event.
   *
   * @param allowText whether a value that is UTF-8, but not JSON, is written as {@code value_text}
   */
  public static void writeEvent(
      JsonBuffer out, Source source, StoredRecord event, boolean allowText) {
    write(out, source, event, false, allowText);
  }

  /**
   * Writes a record as an event on one line. Line breaks between the value's tokens become spaces.
   */
  public static void writeEventLine(
      JsonBuffer out, Source source, StoredRecord event, boolean allowText) {
    write(out, source, event, true, allowText);
  }

  private static void write(
      JsonBuffer out, Source source, StoredRecord event, boolean oneLine, boolean allowText) {
    out.raw(source.prefix, 0, source.prefix.length).number(event.offset());
    out.raw(TIMESTAMP, 0, TIMESTAMP.length).number(event.timestampMs());
    writeKey(out, event);
    Optional<String> error = event.decodeError();
    if (!writeValue(out, event, oneLine, allowText)) {
      error = Optional.of(error.map(ofKey -> ofKey + "; ").orElse("") + NOT_EMBEDDABLE);
    }
    if (error.isPresent()) {
      out.raw(",\"decode_error\":").string(error.get());
    }
    writeHeaders(out, event.headers());
    out.raw(",\"uid\":\"").raw(source.uids.encode(event)).raw('"');
    out.raw('}');
  }

  /** Writes the response to a request that produced a single event. */
  public static void writeCommitted(
      JsonBuffer out, ProduceResult result, EventResult.Committed event) {
    writeDestination(out, result.cluster(), result.topic());
    out.raw(",\"partition\":").number(event.partition());
    out.raw(",\"offset\":").number(event.offset());
    out.raw(",\"timestamp\":").number(event.timestampMs());
    out.raw(event.repeated() ? ",\"committed\":true,\"repeated\":true" : ",\"committed\":true");
    writeIdWindow(out, result.idWindowMs());
    out.raw('}');
  }

  /** Opens the response to a publish. */
  static void writeDestination(JsonBuffer out, String cluster, String topic) {
    out.raw("{\"topic\":").string(topic).raw(",\"cluster\":").string(cluster);
  }

  static void writeIdWindow(JsonBuffer out, OptionalLong idWindowMs) {
    if (idWindowMs.isPresent()) {
      out.raw(",\"id_window_ms\":").number(idWindowMs.getAsLong());
    }
  }

  /** Writes the response to a batch, with one entry per event in request order. */
  public static void writeBatchResult(JsonBuffer out, ProduceResult result) {
    writeDestination(out, result.cluster(), result.topic());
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
        case EventResult.Failed(int _, ServiceError error) -> writeFailed(out, error);
      }
    }
    out.raw("]}");
  }

  static void writeFailed(JsonBuffer out, ServiceError error) {
    boolean isNotAppended = error.mayBeAppended().equals(Optional.of(false));
    out.raw("{\"error\":{\"status\":").number(Problem.statusOf(error.code()));
    out.raw(",\"code\":\"").raw(Problem.nameOf(error.code()));
    out.raw(error.isRetriable() ? "\",\"retriable\":true" : "\",\"retriable\":false");
    for (ErrorDetail detail : error.attributes()) {
      if (detail instanceof ErrorDetail.Id(String id)) {
        out.raw(",\"id\":").string(id);
      }
    }
    out.raw(isNotAppended ? ",\"may_be_appended\":false}}" : ",\"may_be_appended\":true}}");
  }

  private static void writeKey(JsonBuffer out, StoredRecord event) {
    if (event.decodedKey() instanceof DecodedValue.AsJson(int schemaId, ByteBuffer json)
        && writeIfJson(out, KEY, json, /* oneLine= */ true)) {
      out.raw(",\"key_schema_id\":").number(schemaId);
      return;
    }
    ByteBuffer key = event.key();
    if (key == null) {
      out.raw(",\"key\":null");
      return;
    }
    int mark = out.lengthBytes();
    out.raw(KEY);
    if (!writeIfText(out, key)) {
      out.truncateTo(mark);
      out.raw(",\"key_base64\":").base64(key);
    }
  }

  /** Returns false if the value was decoded, but had to be written as it is stored. */
  private static boolean writeValue(
      JsonBuffer out, StoredRecord event, boolean oneLine, boolean allowText) {
    ByteBuffer value = event.value();
    if (value == null) {
      out.raw(",\"value\":null");
    } else if (event.decoded() instanceof DecodedValue.AsJson(int schemaId, ByteBuffer json)) {
      if (writeIfJson(out, VALUE, json, oneLine)) {
        out.raw(",\"schema_id\":").number(schemaId);
      } else {
        writeNonJsonValue(out, value, /* allowText= */ false);
        return false;
      }
    } else if (event.decoded() instanceof DecodedValue.Failed) {
      writeNonJsonValue(out, value, /* allowText= */ false);
    } else if (!writeIfJson(out, VALUE, value, oneLine)) {
      writeNonJsonValue(out, value, allowText);
    }
    return true;
  }

  private static boolean writeIfJson(
      JsonBuffer out, String prefix, ByteBuffer value, boolean oneLine) {
    int mark = out.lengthBytes();
    out.raw(prefix);
    int from = out.lengthBytes();
    out.raw(value);
    switch (Json.scanEmbeddable(out.array(), from, out.lengthBytes())) {
      case NOT_JSON, UNPAIRED_SURROGATE -> {
        out.truncateTo(mark);
        return false;
      }
      case ONE_LINE -> {}
      case MULTI_LINE -> {
        if (oneLine) {
          // JSON strings cannot contain raw line breaks, so all of these are between tokens.
          out.replaceLineBreaks(from);
        }
      }
    }
    return true;
  }

  private static void writeNonJsonValue(JsonBuffer out, ByteBuffer value, boolean allowText) {
    int mark = out.lengthBytes();
    if (allowText && writeIfText(out.raw(",\"value_text\":"), value)) {
      return;
    }
    out.truncateTo(mark);
    out.raw(",\"value_base64\":").base64(value);
  }

  private static boolean writeIfText(JsonBuffer out, ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(bytes.position(), copy);
    boolean isText =
        Utf8.isValid(copy, 0, copy.length)
            && (copy.length <= SHORT_TEXT_BYTES
                || JsonBuffer.escapeBytes(copy) <= MAX_ESCAPE_BYTES);
    if (isText) {
      out.string(copy, 0, copy.length);
    }
    return isText;
  }

  /** Writes headers as a JSON object if that is lossless, and otherwise as a list. */
  public static void writeHeaders(JsonBuffer out, List<Header> headers) {
    if (headers.isEmpty()) {
      out.raw(",\"headers\":{}");
    } else if (haveTooManyEscapes(headers)) {
      writeHeaderList(out, headers, /* allowText= */ false);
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
      writeHeaderList(out, headers, /* allowText= */ true);
    }
  }

  private static boolean haveTooManyEscapes(List<Header> headers) {
    long valueBytes = 0;
    for (Header header : headers) {
      valueBytes += header.value() == null ? 0 : header.value().length;
    }
    return valueBytes > SHORT_TEXT_BYTES
        && headers.stream()
                .map(Header::value)
                .filter(Objects::nonNull)
                .mapToLong(JsonBuffer::escapeBytes)
                .sum()
            > MAX_ESCAPE_BYTES;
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

  private static void writeHeaderList(JsonBuffer out, List<Header> headers, boolean allowText) {
    out.raw(",\"header_list\":[");
    for (int i = 0; i < headers.size(); i++) {
      byte[] content = headers.get(i).value();
      out.raw(i > 0 ? ",{\"name\":" : "{\"name\":").string(headers.get(i).name());
      if (content == null) {
        out.raw(",\"value\":null}");
      } else if (allowText && Utf8.isValid(content, 0, content.length)) {
        out.raw(",\"value\":").string(content, 0, content.length).raw('}');
      } else {
        out.raw(",\"value_base64\":").base64(ByteBuffer.wrap(content)).raw('}');
      }
    }
    out.raw(']');
  }
}
