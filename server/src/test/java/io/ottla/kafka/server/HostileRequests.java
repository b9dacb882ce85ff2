package io.ottla.kafka.server;

import static io.ottla.server.Attack.TOPIC;

import io.ottla.kafka.server.SampleRequests.ApiCase;
import io.ottla.server.Attack;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/**
 * The variants of a sample request, as frames. In each, one of its arrays has many elements, which
 * are equal or have colliding hash codes. Used by one thread.
 */
final class HostileRequests {
  /** Nearly all that the weakest owner may send with the smallest or the default heap. */
  private static final int ACCEPTED_ELEMENTS = Attack.IS_SMALL ? 3_300 : 15_000;

  /** These have the same hash code, and so do all sequences of the same number of them. */
  private static final List<String> COLLIDING_TEXTS = List.of("an", "bO", "c0");

  private final List<byte[]> accepted = new ArrayList<>();
  private final List<byte[]> largest = new ArrayList<>();
  private final ApiCase sample;
  private final Uuid topicId;
  private final int maxBytes;
  private final Struct body;

  HostileRequests(ApiCase sample, Uuid topicId, int maxBytes) {
    this.sample = sample;
    this.topicId = topicId;
    this.maxBytes = maxBytes;
    Schema schema = sample.key().messageType.requestSchemas()[sample.version()];
    this.body =
        schema.read(
            MessageUtil.toByteBufferAccessor(sample.body(), (short) sample.version()).buffer());
    accepted.add(frame());
    // The server ignores trailing bytes, so even an API without arrays has a largest request.
    byte[] padded = Arrays.copyOf(frame(), Integer.BYTES + maxBytes);
    largest.add(ByteBuffer.wrap(padded).putInt(maxBytes).array());
    enlargeArraysOf(body);
  }

  /** Returns the requests that the parser must accept, beginning with the sample. */
  List<byte[]> accepted() {
    return accepted;
  }

  /** Returns the requests of the maximum size. */
  List<byte[]> largest() {
    return largest;
  }

  List<byte[]> all() {
    return Stream.concat(accepted.stream(), largest.stream()).toList();
  }

  /** Returns one of 59,049 valid names that have the same hash code. */
  static String collidingName(int index) {
    var name = new StringBuilder(TOPIC + "-");
    for (int digit = 0, rest = index; digit < 10; digit++, rest /= COLLIDING_TEXTS.size()) {
      name.append(COLLIDING_TEXTS.get(rest % COLLIDING_TEXTS.size()));
    }
    return name.toString();
  }

  private byte[] frame() {
    ByteBuffer bytes = ByteBuffer.allocate(body.sizeOf());
    body.writeTo(bytes);
    return KafkaSocket.frame(sample.key(), sample.version(), bytes.flip());
  }

  private void enlargeArraysOf(Struct struct) {
    for (BoundField field : struct.schema().fields()) {
      if (!field.def.type.isArray()) {
        continue;
      }
      Type type = field.def.type.arrayElementType().orElseThrow();
      Object[] original = (Object[]) struct.get(field);
      Object element = original == null || original.length == 0 ? filler(type) : original[0];
      struct.set(field, new Object[] {element});
      if (element instanceof Struct nested) {
        enlargeArraysOf(nested);
      }
      // The length of the array needs a few bytes more.
      int freeBytes = maxBytes - frame().length - Integer.BYTES;
      // An element that has an array with one entry counts twice.
      int count =
          Math.min(
              freeBytes / type.sizeOf(colliding(element, 0)),
              ACCEPTED_ELEMENTS / elementCount(element));
      struct.set(field, Collections.nCopies(count, element).toArray());
      accepted.add(frame());
      struct.set(field, IntStream.range(0, count).mapToObj(i -> colliding(element, i)).toArray());
      accepted.add(frame());
      struct.set(field, Collections.nCopies(freeBytes / type.sizeOf(element), element).toArray());
      largest.add(frame());
      struct.set(field, original);
    }
  }

  private static int elementCount(Object element) {
    int count = 1;
    if (element instanceof Struct struct) {
      for (BoundField field : struct.schema().fields()) {
        if (struct.get(field) instanceof Object[] array) {
          count += Arrays.stream(array).mapToInt(HostileRequests::elementCount).sum();
        }
      }
    }
    return count;
  }

  /**
   * Returns a copy that differs for each index. Names and ids collide, and numbers are consecutive,
   * which is as bad for linear probing. The arrays of an element stay the same.
   */
  private static Object colliding(Object value, int index) {
    return switch (value) {
      case String _ -> collidingName(index);
      case Uuid _ -> new Uuid(index, index);
      case Integer _ -> index;
      case Struct struct -> {
        var copy = new Struct(struct.schema());
        for (BoundField field : struct.schema().fields()) {
          Object original = struct.get(field);
          copy.set(field, original == null ? null : colliding(original, index));
        }
        yield copy;
      }
      default -> value;
    };
  }

  /** Returns a value for a place where the sample has none. */
  private Object filler(Type type) {
    if (type instanceof Schema schema) {
      var struct = new Struct(schema);
      for (BoundField field : schema.fields()) {
        struct.set(field, filler(field.def.type));
      }
      return struct;
    }
    if (type instanceof TaggedFields) {
      return new TreeMap<Integer, Object>();
    }
    if (type.isArray()) {
      return new Object[] {filler(type.arrayElementType().orElseThrow())};
    }
    return switch (type.toString()) {
      case "BOOLEAN" -> false;
      case "INT8" -> (byte) 0;
      case "INT16" -> (short) 0;
      case "INT32" -> 0;
      case "INT64" -> 0L;
      case "FLOAT64" -> 0.0;
      case "UUID" -> topicId;
      default -> type.toString().contains("STRING") ? TOPIC : ByteBuffer.allocate(0);
    };
  }
}
