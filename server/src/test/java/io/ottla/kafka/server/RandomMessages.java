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
 * Makes valid requests of any API and version from the descriptions in Kafka's library, with values
 * that a server may know. They are written by other code than the parsers under test.
 */
final class RandomMessages {
  private static final String[] NAMES = {
    "", "orders", "orders", "nobody-knows", "__consumer_offsets", "g1", "range", "consumer", "?"
  };
  private static final long[] NUMBERS = {-2, -1, 0, 0, 1, 1, 2, 3, 10, 100, 6_000};
  private static final int MOST_ITEMS = 3;

  private final Random random;

  RandomMessages(Random random) {
    this.random = random;
  }

  /** Returns a whole request, with its size and head. */
  byte[] request(ApiKeys key, short version, int correlationId) {
    Schema schema = key.messageType.requestSchemas()[version];
    Struct body = struct(schema);
    short headVersion = key.requestHeaderVersion(version);
    byte[] clientId = {'t', 'e', 's', 't'};
    ByteBuffer bytes = ByteBuffer.allocate(32 + body.sizeOf());
    bytes.putInt(0).putShort(key.id).putShort(version).putInt(correlationId);
    if (headVersion >= 1) {
      bytes.putShort((short) clientId.length).put(clientId);
    }
    if (headVersion >= 2) {
      bytes.put((byte) 0);
    }
    body.writeTo(bytes);
    bytes.putInt(0, bytes.position() - Integer.BYTES);
    byte[] whole = new byte[bytes.position()];
    bytes.flip().get(whole);
    return whole;
  }

  /** Returns the body of an answer. */
  ByteBuffer answer(ApiKeys key, short version) {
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
      return tagged(tagged);
    }
    if (type.isNullable() && random.nextInt(4) == 0) {
      return null;
    }
    if (type.isArray()) {
      Object[] items = new Object[random.nextInt(MOST_ITEMS + 1)];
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
          yield MemoryRecords.readableRecords(bytes());
        }
        yield name.contains("STRING") ? NAMES[random.nextInt(NAMES.length)] : bytes();
      }
    };
  }

  private NavigableMap<Integer, Object> tagged(TaggedFields tagged) {
    NavigableMap<Integer, Object> values = new TreeMap<>();
    for (var each : tagged.fields().entrySet()) {
      Field field = each.getValue();
      if (random.nextBoolean()) {
        values.put(each.getKey(), value(field.type));
      }
    }
    return values;
  }

  private ByteBuffer bytes() {
    byte[] bytes = new byte[random.nextInt(100)];
    random.nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }
}
