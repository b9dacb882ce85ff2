package io.ottla.content.filter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.content.schema.WireFormat;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecodedValue;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.Varint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An event as filters see it. Each part is decoded on first use, and then shared by all filters
 * that are evaluated on this instance. A decoded value can be many times larger than the record, so
 * do not retain instances. Not thread-safe.
 */
public final class EventContent {
  private final String topic;
  private final StoredRecord record;
  private final long keyAndHeaderBytes;
  private boolean isKeyParsed;
  private Optional<SizedValue> key = Optional.empty();
  private @Nullable Map<String, Object> headers;
  private boolean isValueShared;
  private boolean isValueParsed;
  private Optional<SizedValue> entireValue = Optional.empty();

  /** Creates the view of a record in the topic with the given name. */
  public EventContent(String topic, StoredRecord record) {
    this.topic = topic;
    this.record = record;
    long bytes = record.key() == null ? 0 : record.key().remaining();
    for (Header header : record.headers()) {
      bytes += header.name().length() + (header.value() == null ? 0 : header.value().length);
    }
    this.keyAndHeaderBytes = bytes;
  }

  /** Returns the total size of the key, value and headers. */
  public long sizeBytes() {
    int decodedKeyBytes =
        record.decodedKey() instanceof DecodedValue.AsJson(int _, ByteBuffer json)
            ? json.remaining()
            : 0;
    return keyAndHeaderBytes + decodedKeyBytes + valueBytes();
  }

  /** Returns whether the key or the value has a schema id, but could not be decoded. */
  public boolean isUndecodable() {
    return isUndecodable(FieldPath.KEY) || isUndecodable(FieldPath.VALUE);
  }

  boolean isUndecodable(String variable) {
    return (variable.equals(FieldPath.KEY) && record.decodedKey() instanceof DecodedValue.Failed)
        || (variable.equals(FieldPath.VALUE) && record.decoded() instanceof DecodedValue.Failed);
  }

  private int valueBytes() {
    ByteBuffer value = record.readableValue();
    return value == null ? 0 : value.remaining();
  }

  long keyAndHeaderBytes() {
    return keyAndHeaderBytes;
  }

  int headerCount() {
    return record.headers().size();
  }

  /**
   * Returns a variable other than the value, or empty if it is unknown or has too many elements.
   */
  Optional<Object> attribute(String name) {
    return switch (name) {
      case FieldPath.TOPIC -> Optional.of(topic);
      case FieldPath.KEY -> key().map(SizedValue::value);
      case FieldPath.HEADERS -> Optional.of(headers());
      case FieldPath.TIMESTAMP -> Optional.of(record.timestampMs());
      case FieldPath.SCHEMA_ID -> Optional.of(schemaId());
      default -> Optional.empty();
    };
  }

  private long schemaId() {
    ByteBuffer value = record.value();
    return value == null ? 0 : Math.max(0, WireFormat.schemaId(value).orElse(0));
  }

  /**
   * Returns the key, or empty if it has too many elements. Its size excludes {@link
   * #keyAndHeaderBytes}.
   */
  Optional<SizedValue> key() {
    if (!isKeyParsed) {
      Object content = CelValues.ofBytes(record.readableKey());
      key =
          record.decodedKey() instanceof DecodedValue.AsJson && content instanceof String json
              ? ValueParser.parse(json, Projection.ENTIRE)
              : Optional.of(new SizedValue(content, 0, 0));
      isKeyParsed = true;
    }
    return key;
  }

  /**
   * Returns the Avro string after the schema id of a key that is not decoded, for example because
   * the id is another registry's. Only a read by key uses it, and no filter or grant.
   */
  Optional<Object> undecodedKeyText() {
    ByteBuffer stored = record.key();
    return stored == null
            || record.decodedKey() instanceof DecodedValue.AsJson
            || !hasSchemaId(stored)
        ? Optional.empty()
        : avroString(WireFormat.payload(stored)).map(CelValues::ofBytes);
  }

  /**
   * Returns the texts, in UTF-8, that a key with a schema id may stand for. Without its schema, it
   * is tried as an Avro string, as a branch of an Avro union, and as a JSON string.
   */
  public static List<ByteBuffer> possibleTexts(ByteBuffer stored) {
    List<ByteBuffer> texts = new ArrayList<>();
    if (hasSchemaId(stored) && WireFormat.payload(stored).hasRemaining()) {
      avroString(WireFormat.payload(stored)).ifPresent(texts::add);
      ByteBuffer branch = WireFormat.payload(stored);
      avroString(branch.position(branch.position() + 1)).ifPresent(texts::add);
      String json = UTF_8.decode(WireFormat.payload(stored)).toString().strip();
      if (json.startsWith("\"")) {
        ValueParser.parse(json, Projection.ENTIRE)
            .ifPresent(parsed -> texts.add(UTF_8.encode(parsed.value().toString())));
      }
    }
    return texts;
  }

  private static boolean hasSchemaId(ByteBuffer stored) {
    return WireFormat.schemaId(stored).orElse(0) > 0;
  }

  /** Skips the length of an Avro string, and returns the buffer if that is all it contains. */
  private static Optional<ByteBuffer> avroString(ByteBuffer text) {
    try {
      return Varint.read(text) == text.remaining() ? Optional.of(text) : Optional.empty();
    } catch (CorruptBatchException e) {
      return Optional.empty();
    }
  }

  /** Returns the last header of each name, like Kafka's {@code Headers.lastHeader}. */
  private Map<String, Object> headers() {
    if (headers == null) {
      headers = new HashMap<>();
      for (Header header : record.headers()) {
        headers.put(header.name(), CelValues.ofBytes(header.value()));
      }
    }
    return headers;
  }

  /** Returns the entire value, or empty if it has too many elements. */
  Optional<SizedValue> entireValue() {
    if (!isValueParsed) {
      entireValue = value(Projection.ENTIRE);
      isValueParsed = true;
    }
    return entireValue;
  }

  /**
   * Like {@link #entireValue}, but empty for the first filter, which is often the only one and
   * parses just its own fields.
   */
  Optional<SizedValue> sharedValue() {
    if (isValueShared || isValueParsed) {
      return entireValue();
    }
    isValueShared = true;
    return Optional.empty();
  }

  /** Parses parts of the value, without caching. Returns empty if they have too many elements. */
  Optional<SizedValue> value(Projection projection) {
    byte[] bytes = CelValues.copyOf(record.readableValue());
    SizedValue scanned = bytes == null ? null : FieldScanner.scan(bytes, projection);
    if (scanned != null) {
      return Optional.of(scanned);
    }
    Object decoded = CelValues.ofBytes(bytes);
    return decoded instanceof String text
        ? ValueParser.parse(text, projection)
        : Optional.of(new SizedValue(decoded, 1, valueBytes()));
  }
}
