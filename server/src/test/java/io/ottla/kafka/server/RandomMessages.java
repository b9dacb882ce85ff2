package io.ottla.kafka.server;

import java.nio.ByteBuffer;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.Field;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Generates well-formed messages of any API and version from the schemas in the Kafka client
 * library, with values that may exist on the server. Serialization uses {@link Struct}, which is
 * independent of the parsers under test.
 */
final class RandomMessages {
  private static final String[] NAMES = {
    "", "orders", "orders", "nobody-knows", "__consumer_offsets", "g1", "range", "consumer", "?"
  };
  private static final long[] NUMBERS = {-2, -1, 0, 0, 1, 1, 2, 3, 10, 100, 6_000};
  private static final int MAX_ITEMS = 3;

  private final Random random;

  RandomMessages(Random random) {
    this.random = random;
  }

  /** Returns a complete request frame, including the size prefix and header. */
  byte[] request(ApiKeys key, short version, int correlationId) {
    Schema schema = key.messageType.requestSchemas()[version];
    Struct body = struct(schema);
    short headerVersion = key.requestHeaderVersion(version);
    byte[] clientId = {'t', 'e', 's', 't'};
    ByteBuffer bytes = ByteBuffer.allocate(32 + body.sizeOf());
    bytes.putInt(0).putShort(key.id).putShort(version).putInt(correlationId);
    if (headerVersion >= 1) {
      bytes.putShort((short) clientId.length).put(clientId);
    }
    if (headerVersion >= 2) {
      bytes.put((byte) 0);
    }
    body.writeTo(bytes);
    bytes.putInt(0, bytes.position() - Integer.BYTES);
    byte[] frame = new byte[bytes.position()];
    bytes.flip().get(frame);
    return frame;
  }

  /** Returns a serialized response body. */
  ByteBuffer response(ApiKeys key, short version) {
    Struct body = struct(key.messageType.responseSchemas()[version]);
    ByteBuffer bytes = ByteBuffer.allocate(body.sizeOf());
    body.writeTo(bytes);
    return bytes.flip();
  }

  private Struct struct(Schema schema) {
    Struct struct = new Struct(schema);
    for (var field : schema.fields()) {
      struct.set(field, value(field.def.type));
    }
    return struct;
  }

  private Object value(Type type) {
    if (type instanceof Schema schema) {
      return struct(schema);
    }
    if (type instanceof TaggedFields tagged) {
      return taggedValues(tagged);
    }
    if (type.isNullable() && random.nextInt(4) == 0) {
      return null;
    }
    if (type.isArray()) {
      Object[] items = new Object[random.nextInt(MAX_ITEMS + 1)];
      Type itemType = type.arrayElementType().orElseThrow();
      for (int i = 0; i < items.length; i++) {
        items[i] = value(itemType);
      }
      return items;
    }
    String name = type.toString();
    long number = NUMBERS[random.nextInt(NUMBERS.length)];
    return switch (name) {
      case "BOOLEAN" -> random.nextBoolean();
      case "INT8" -> (byte) number;
      case "INT16" -> (short) number;
      case "UINT16" -> (int) Math.max(0, number);
      case "INT32" -> (int) number;
      case "UINT32" -> Math.max(0, number);
      case "INT64" -> number;
      case "FLOAT64" -> (double) number;
      case "UUID" -> random.nextBoolean() ? Uuid.ZERO_UUID : new Uuid(number, number);
      default -> {
        if (name.contains("RECORDS")) {
          yield MemoryRecords.readableRecords(randomBytes());
        }
        yield name.contains("STRING") ? NAMES[random.nextInt(NAMES.length)] : randomBytes();
      }
    };
  }

  private NavigableMap<Integer, Object> taggedValues(TaggedFields tagged) {
    NavigableMap<Integer, Object> values = new TreeMap<>();
    for (var entry : tagged.fields().entrySet()) {
      Field field = entry.getValue();
      if (random.nextBoolean()) {
        values.put(entry.getKey(), value(field.type));
      }
    }
    return values;
  }

  private ByteBuffer randomBytes() {
    byte[] bytes = new byte[random.nextInt(100)];
    random.nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }
}
