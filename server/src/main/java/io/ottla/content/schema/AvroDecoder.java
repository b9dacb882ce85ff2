package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;

/**
 * Converts Avro's binary encoding (Avro specification, "Binary Encoding") to plain JSON. Avro's own
 * readers have no limit on depth or work, and a value of zero bytes can have billions of fields.
 * Not thread-safe.
 */
final class AvroDecoder {
  /** Decimals with a larger precision are treated as bytes. */
  private static final int MAX_DECIMAL_DIGITS = 300;

  /** Enough for {@link #MAX_DECIMAL_DIGITS}. */
  private static final int MAX_DECIMAL_BYTES = 128;

  private static final Pattern UUID =
      Pattern.compile("\\p{XDigit}{8}(-?\\p{XDigit}{4}){4}\\p{XDigit}{8}");

  private final byte[] bytes;
  private final ByteBuffer in;
  private final JsonGenerator out;
  private final Budget budget;
  private final boolean checksLogicalTypes;

  private AvroDecoder(byte[] bytes, JsonGenerator out, Budget budget, boolean checksLogicalTypes) {
    this.bytes = bytes;
    this.in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    this.out = out;
    this.budget = budget;
    this.checksLogicalTypes = checksLogicalTypes;
  }

  /**
   * Converts a payload.
   *
   * @param checksLogicalTypes whether to reject malformed UUIDs, and decimals with too many digits
   */
  static byte[] toJson(Schema schema, byte[] payload, boolean checksLogicalTypes)
      throws SchemaViolationException {
    Budget budget = Budget.forValue(payload.length);
    var json = new BoundedOutput(budget);
    try (JsonGenerator out = JsonTrees.FACTORY.createGenerator(ObjectWriteContext.empty(), json)) {
      var decoder = new AvroDecoder(payload, out, budget, checksLogicalTypes);
      decoder.read(schema);
      if (decoder.in.hasRemaining()) {
        throw new SchemaViolationException("the payload continues after the end of the value");
      }
    }
    return json.toByteArray();
  }

  /** Returns the logical type of a schema whose values are JSON numbers instead of base64. */
  static LogicalTypes.@Nullable Decimal decimalType(Schema schema) {
    return schema.getLogicalType() instanceof LogicalTypes.Decimal decimal
            && decimal.getPrecision() <= MAX_DECIMAL_DIGITS
            && (schema.getType() == Schema.Type.BYTES || schema.getFixedSize() <= MAX_DECIMAL_BYTES)
        ? decimal
        : null;
  }

  private void read(Schema schema) throws SchemaViolationException {
    budget.charge(1);
    switch (schema.getType()) {
      case NULL -> out.writeNull();
      case BOOLEAN -> out.writeBoolean(readBoolean());
      case INT -> out.writeNumber(readInt());
      case LONG -> out.writeNumber(readLong());
      case FLOAT -> out.writeNumber(in.getFloat(advance(Float.BYTES)));
      case DOUBLE -> out.writeNumber(in.getDouble(advance(Double.BYTES)));
      case STRING -> copyString(schema);
      case BYTES -> readBytes(schema, readInt());
      case FIXED -> readBytes(schema, schema.getFixedSize());
      case ENUM -> out.writeString(readChoice(schema.getEnumSymbols(), "enum symbol"));
      case UNION -> read(readChoice(schema.getTypes(), "union branch"));
      case RECORD -> readRecord(schema);
      case ARRAY -> {
        out.writeStartArray();
        readBlocks(schema);
        out.writeEndArray();
      }
      case MAP -> {
        out.writeStartObject();
        readBlocks(schema);
        out.writeEndObject();
      }
    }
  }

  private void readRecord(Schema schema) throws SchemaViolationException {
    out.writeStartObject();
    budget.enter();
    for (Schema.Field field : schema.getFields()) {
      out.writeName(field.name());
      readMember(field.schema(), field.name());
    }
    budget.exit();
    out.writeEndObject();
  }

  private void readBlocks(Schema schema) throws SchemaViolationException {
    budget.enter();
    int index = 0;
    for (long count = readInt(); count != 0; count = readInt()) {
      // A negative count is followed by the size of the block, which readers use to skip it.
      int declaredBytes = count < 0 ? readInt() : 0;
      int start = in.position();
      for (long left = Math.abs(count); left > 0; left--) {
        if (schema.getType() == Schema.Type.ARRAY) {
          readMember(schema.getElementType(), index++);
        } else {
          String key = readString();
          out.writeName(key);
          readMember(schema.getValueType(), key);
        }
      }
      if (count < 0 && in.position() - start != declaredBytes) {
        throw new SchemaViolationException("a block does not have its declared size");
      }
    }
    budget.exit();
  }

  private void readMember(Schema schema, Object nameOrIndex) throws SchemaViolationException {
    try {
      read(schema);
    } catch (SchemaViolationException e) {
      throw e.within(nameOrIndex);
    }
  }

  private void readBytes(Schema schema, int length) throws SchemaViolationException {
    int start = advance(length);
    LogicalTypes.Decimal decimal = decimalType(schema);
    if (decimal == null) {
      out.writeBinary(bytes, start, length);
    } else if (length == 0 || length > MAX_DECIMAL_BYTES) {
      throw new SchemaViolationException(
          "a decimal must have 1 to " + MAX_DECIMAL_BYTES + " bytes");
    } else {
      var number = new BigDecimal(new BigInteger(bytes, start, length), decimal.getScale());
      if (checksLogicalTypes && number.precision() > decimal.getPrecision()) {
        throw new SchemaViolationException(
            "the decimal exceeds " + decimal.getPrecision() + " digits");
      }
      out.writeNumber(number);
    }
  }

  private String readString() throws SchemaViolationException {
    int length = readInt();
    return new String(bytes, advanceUtf8(length), length, UTF_8);
  }

  private void copyString(Schema schema) throws SchemaViolationException {
    int length = readInt();
    int start = advanceUtf8(length);
    if (checksLogicalTypes
        && schema.getLogicalType() instanceof LogicalTypes.Uuid
        && !UUID.matcher(new String(bytes, start, length, UTF_8)).matches()) {
      throw new SchemaViolationException("expected a UUID");
    }
    out.writeUTF8String(bytes, start, length);
  }

  private int advanceUtf8(int length) throws SchemaViolationException {
    int start = advance(length);
    if (!Utf8.isWellFormed(bytes, start, length)) {
      throw new SchemaViolationException("the string is not valid UTF-8");
    }
    return start;
  }

  private <T> T readChoice(List<T> choices, String kind) throws SchemaViolationException {
    int index = readInt();
    if (index < 0 || index >= choices.size()) {
      throw new SchemaViolationException("the schema has no such " + kind);
    }
    return choices.get(index);
  }

  private boolean readBoolean() throws SchemaViolationException {
    byte value = bytes[advance(1)];
    if (value != 0 && value != 1) {
      throw new SchemaViolationException("a boolean must be 0 or 1");
    }
    return value == 1;
  }

  private int readInt() throws SchemaViolationException {
    return (int) readZigZag(Integer.SIZE);
  }

  private long readLong() throws SchemaViolationException {
    return readZigZag(Long.SIZE);
  }

  private long readZigZag(int bits) throws SchemaViolationException {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      int next = Byte.toUnsignedInt(bytes[advance(1)]);
      if (bits - shift < 7 && (next >>> (bits - shift)) != 0) {
        throw new SchemaViolationException("an integer exceeds " + bits + " bits");
      }
      value |= (long) (next & 0x7f) << shift;
      if (next < 0x80) {
        return (value >>> 1) ^ -(value & 1);
      }
    }
  }

  /** Consumes bytes, and returns the position of the first. */
  private int advance(int length) throws SchemaViolationException {
    if (length < 0 || length > in.remaining()) {
      throw new SchemaViolationException("the payload is truncated, or has an invalid length");
    }
    int start = in.position();
    in.position(start + length);
    return start;
  }
}
