package io.ottla.http.json;

import java.io.OutputStream;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/**
 * Serializes records as API responses, with one snake_case field per component, in declaration
 * order. An empty {@code Optional} is written as null unless the component is annotated to be
 * omitted.
 *
 * <p>Renaming a component therefore changes the public API; {@code ResponseJsonTest} checks the
 * exact output. Events are written with {@link JsonBuffer} instead, because they are numerous and
 * already contain JSON. Thread-safe.
 */
public final class JsonDocument {
  private static final int MAX_BUFFER_BYTES = Integer.MAX_VALUE - 8;
  private static final JsonMapper MAPPER =
      JsonMapper.builder(Json.newFactory())
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .build();

  private JsonDocument() {}

  /** Boxes a value so that it is serialized without a fraction if it is integral. */
  public static Number number(double value) {
    return value == Math.rint(value) ? Long.valueOf((long) value) : (Number) value;
  }

  /** Serializes a record into a new buffer. */
  public static JsonBuffer write(Record document) {
    byte[] json = MAPPER.writeValueAsBytes(document);
    return new JsonBuffer(json.length + 1).raw(json, 0, json.length);
  }

  /** Converts a record to the maps, lists and scalars of its JSON form. */
  public static Map<?, ?> toMap(Record document) {
    return MAPPER.convertValue(document, Map.class);
  }

  /**
   * Serializes a record that may be much larger than its objects, because they share strings. Reads
   * it twice, in order to allocate only one buffer of the exact size, with room for a newline.
   *
   * @param reserve reserves the buffer's size in bytes, and returns whether it has succeeded
   * @return empty if the memory could not be reserved
   */
  public static Optional<JsonBuffer> writeReserved(Record document, LongPredicate reserve) {
    var length = new AtomicLong();
    MAPPER.writeValue(new Sink((_, from, to) -> length.addAndGet(to - from)), document);
    long capacityBytes = length.get() + 1;
    if (capacityBytes > MAX_BUFFER_BYTES || !reserve.test(capacityBytes)) {
      return Optional.empty();
    }
    var buffer = new JsonBuffer((int) capacityBytes);
    MAPPER.writeValue(new Sink(buffer::raw), document);
    return Optional.of(buffer);
  }

  @FunctionalInterface
  private interface RangeConsumer {
    void accept(byte[] bytes, int from, int to);
  }

  private static final class Sink extends OutputStream {
    private final RangeConsumer consumer;

    Sink(RangeConsumer consumer) {
      this.consumer = consumer;
    }

    @Override
    public void write(int value) {
      consumer.accept(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      consumer.accept(bytes, offset, offset + length);
    }
  }
}
