package io.ottla.content.schema;

import static io.ottla.content.schema.AvroLogicalTypes.MAX_DECIMAL_BYTES;
import static io.ottla.content.schema.JsonTrees.TYPE_FIELD;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Suppliers;
import com.google.common.base.Utf8;
import com.google.common.primitives.Bytes;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.BigIntegerNode;
import tools.jackson.databind.node.DecimalNode;
import tools.jackson.databind.node.LongNode;
import tools.jackson.databind.node.StringNode;

/**
 * Converts Avro's binary encoding (Avro specification, "Binary Encoding") to plain JSON. Avro's own
 * readers have no limit on depth or work, and a value of zero bytes can have billions of fields.
 * Not thread-safe.
 */
final class AvroDecoder {
  /** The encoding of a map's key {@link JsonTrees#TYPE_FIELD}: its length, and its text. */
  private static final byte[] TYPE_KEY = ("\n" + TYPE_FIELD).getBytes(UTF_8);

  private static final int SCANNED_BRANCHES_PER_STEP = 8;

  private static final Pattern UUID =
      Pattern.compile("\\p{XDigit}{8}(-?\\p{XDigit}{4}){4}\\p{XDigit}{8}");

  private final byte[] bytes;
  private final ByteBuffer in;
  private final JsonGenerator out;
  private final Budget budget;
  private final boolean isValidating;
  private final boolean namesBranches;
  private final Supplier<Boolean> mayHaveTypeKey;

  private AvroDecoder(
      byte[] bytes, JsonGenerator out, Budget budget, boolean isValidating, boolean namesBranches) {
    this.bytes = bytes;
    this.in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    this.out = out;
    this.budget = budget;
    this.isValidating = isValidating;
    this.namesBranches = namesBranches;
    this.mayHaveTypeKey = Suppliers.memoize(() -> Bytes.indexOf(bytes, TYPE_KEY) >= 0);
  }

  /**
   * Converts a payload.
   *
   * @param isValidating whether to reject malformed UUIDs, and decimals with too many digits
   */
  static byte[] toJson(Schema schema, byte[] payload, Budget budget, boolean isValidating)
      throws SchemaViolationException {
    var json = new BoundedOutput(budget);
    try (JsonGenerator out = generatorFor(json)) {
      new AvroDecoder(payload, out, budget, isValidating, /* namesBranches= */ true)
          .readPayload(schema);
    }
    return json.toByteArray();
  }

  /** Validates a payload, whose JSON may be too large for {@link #toJson}. */
  static void validate(Schema schema, byte[] payload) throws SchemaViolationException {
    Budget budget = Budget.forValue(payload.length);
    try (JsonGenerator out = generatorFor(BoundedOutput.discarding(budget))) {
      new AvroDecoder(payload, out, budget, /* isValidating= */ true, /* namesBranches= */ false)
          .readPayload(schema);
    }
  }

  private static JsonGenerator generatorFor(OutputStream stream) {
    return JsonTrees.FACTORY.createGenerator(ObjectWriteContext.empty(), stream);
  }

  private void readPayload(Schema schema) throws SchemaViolationException {
    read(schema);
    if (in.hasRemaining()) {
      throw new SchemaViolationException("the payload continues after the end of the value");
    }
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
      case BYTES, FIXED -> readBytes(schema);
      case ENUM -> out.writeString(readChoice(schema.getEnumSymbols(), "enum symbol"));
      case UNION -> readUnion(schema);
      case RECORD -> {
        out.writeStartObject();
        readFields(schema);
        out.writeEndObject();
      }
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

  private void readUnion(Schema union) throws SchemaViolationException {
    Schema branch = readChoice(union.getTypes(), "union branch");
    if (!namesBranches || !AvroUnions.hasAlternatives(union) || !needsName(union, branch)) {
      read(branch);
      return;
    }
    out.writeStartObject();
    out.writeStringProperty(TYPE_FIELD, branch.getFullName());
    if (branch.getType() == Schema.Type.RECORD) {
      readFields(branch);
    } else {
      out.writeName(AvroUnions.VALUE_FIELD);
      read(branch);
    }
    out.writeEndObject();
  }

  /** Returns whether the JSON of the next value could be taken for another branch. */
  private boolean needsName(Schema union, Schema branch) throws SchemaViolationException {
    return switch (branch.getType()) {
      case NULL, BOOLEAN, ARRAY, UNION -> false;
      case RECORD -> hasSeveralObjectTypes(union);
      case MAP -> hasSeveralObjectTypes(union) || mayHaveTypeKey.get();
      default -> {
        int start = in.position();
        OptionalInt selected = AvroUnions.select(union, readScalar(branch), budget);
        in.position(start);
        yield !selected.equals(OptionalInt.of(union.getIndexNamed(branch.getFullName())));
      }
    };
  }

  private boolean hasSeveralObjectTypes(Schema union) {
    budget.charge(union.getTypes().size() / SCANNED_BRANCHES_PER_STEP);
    int count = 0;
    for (Schema branch : union.getTypes()) {
      if (branch.getType() == Schema.Type.RECORD || branch.getType() == Schema.Type.MAP) {
        count++;
      }
    }
    return count > 1;
  }

  /** Returns a number or string as the encoder would receive it. */
  private JsonNode readScalar(Schema schema) throws SchemaViolationException {
    return switch (schema.getType()) {
      case INT, LONG -> LongNode.valueOf(readLong());
      case FLOAT -> JsonTrees.floatingPointNode(Float.toString(in.getFloat(advance(Float.BYTES))));
      case DOUBLE ->
          JsonTrees.floatingPointNode(Double.toString(in.getDouble(advance(Double.BYTES))));
      case STRING -> StringNode.valueOf(readString());
      case ENUM -> StringNode.valueOf(readChoice(schema.getEnumSymbols(), "enum symbol"));
      default -> {
        int length = readLength(schema);
        int start = advance(length);
        LogicalTypes.Decimal decimal = AvroLogicalTypes.decimalType(schema);
        if (decimal == null) {
          yield StringNode.valueOf(
              Base64.getEncoder().encodeToString(Arrays.copyOfRange(bytes, start, start + length)));
        }
        BigDecimal number = toDecimal(decimal, start, length);
        yield number.scale() == 0
            ? BigIntegerNode.valueOf(number.toBigInteger())
            : DecimalNode.valueOf(number);
      }
    };
  }

  private void readFields(Schema schema) throws SchemaViolationException {
    budget.enter();
    for (Schema.Field field : schema.getFields()) {
      out.writeName(field.name());
      readMember(field.schema(), field.name());
    }
    budget.exit();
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

  private void readBytes(Schema schema) throws SchemaViolationException {
    int length = readLength(schema);
    int start = advance(length);
    LogicalTypes.Decimal decimal = AvroLogicalTypes.decimalType(schema);
    if (decimal == null) {
      out.writeBinary(bytes, start, length);
    } else {
      out.writeNumber(toDecimal(decimal, start, length).toPlainString());
    }
  }

  private int readLength(Schema bytesOrFixed) throws SchemaViolationException {
    return bytesOrFixed.getType() == Schema.Type.FIXED ? bytesOrFixed.getFixedSize() : readInt();
  }

  private BigDecimal toDecimal(LogicalTypes.Decimal type, int start, int length)
      throws SchemaViolationException {
    if (length == 0 || length > MAX_DECIMAL_BYTES) {
      throw new SchemaViolationException(
          "a decimal must have 1 to " + MAX_DECIMAL_BYTES + " bytes");
    }
    var number = new BigDecimal(new BigInteger(bytes, start, length), type.getScale());
    if (isValidating && number.precision() > type.getPrecision()) {
      throw new SchemaViolationException("the decimal exceeds " + type.getPrecision() + " digits");
    }
    return number;
  }

  private String readString() throws SchemaViolationException {
    int length = readInt();
    return new String(bytes, advanceUtf8(length), length, UTF_8);
  }

  private void copyString(Schema schema) throws SchemaViolationException {
    int length = readInt();
    int start = advanceUtf8(length);
    if (isValidating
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
