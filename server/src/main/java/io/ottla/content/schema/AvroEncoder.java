package io.ottla.content.schema;

import static io.ottla.content.schema.JsonTrees.TYPE_FIELD;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryData;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Converts plain JSON to Avro's binary encoding. Fills in defaults, and rejects unknown fields.
 * Each instance encodes one value.
 *
 * <p>In a union, an object belongs to the branch that its {@link JsonTrees#TYPE_FIELD} names, or
 * else to the only branch that accepts it. {@link AvroUnions} decides for numbers and strings.
 * Avro's own tagged form, such as {@code {"string":"a"}}, is tried last.
 */
final class AvroEncoder {
  private static final int MAX_VARINT_BYTES = 10;

  /** The cost of creating or extending a violation, after which another branch may be tried. */
  private static final int VIOLATION_STEPS = 8;

  private final AvroDeclarations declarations;
  private final Budget budget;
  private final BoundedOutput out;
  private final byte[] scratch = new byte[MAX_VARINT_BYTES];

  /** Whether a default value is being written. Its bytes are ISO 8859-1 instead of base64. */
  private boolean inDefault;

  AvroEncoder(AvroDeclarations declarations, Budget budget) {
    this.declarations = declarations;
    this.budget = budget;
    this.out = new BoundedOutput(budget);
  }

  byte[] encode(Schema schema, JsonNode value) throws SchemaViolationException {
    write(schema, value);
    return out.toByteArray();
  }

  /** Writes a field's default value. Returns false if it has none that matches its type. */
  boolean writeDefault(Schema record, Schema.Field field) {
    JsonNode value = declarations.defaultValue(record, field);
    if (value == null) {
      return false;
    }
    boolean wasInDefault = inDefault;
    inDefault = true;
    try {
      writeMember(field.schema(), value, field.name());
      return true;
    } catch (SchemaViolationException e) {
      return false;
    } finally {
      inDefault = wasInDefault;
    }
  }

  private void write(Schema schema, JsonNode value) throws SchemaViolationException {
    budget.charge(1);
    if (!hasJsonType(schema, value)) {
      throw JsonTrees.wrongType(describe(schema), value);
    }
    if (isTextForm(schema, value)) {
      writeTextForm(schema, value.stringValue());
      return;
    }
    if (value.isString()) {
      budget.chargeBytes(value.stringValue().length());
    } else if (value.isBigDecimal() || value.isBigInteger()) {
      budget.charge(value.decimalValue().precision());
    }
    switch (schema.getType()) {
      case NULL -> {}
      case BOOLEAN -> out.write(value.booleanValue() ? 1 : 0);
      case INT, LONG -> {
        requireInRange(schema, AvroUnions.fits(schema, value));
        writeLong(value.longValue());
      }
      case FLOAT -> {
        float number = Float.parseFloat(value.asString());
        requireInRange(schema, value.isString() || Float.isFinite(number));
        out.write(scratch, 0, BinaryData.encodeFloat(number, scratch, 0));
      }
      case DOUBLE -> {
        double number = Double.parseDouble(value.asString());
        requireInRange(schema, value.isString() || Double.isFinite(number));
        out.write(scratch, 0, BinaryData.encodeDouble(number, scratch, 0));
      }
      case STRING -> writeWithLength(JsonTrees.toUtf8(value.stringValue()));
      case BYTES -> writeWithLength(toBytes(schema, value));
      case FIXED -> writeFixed(schema, toBytes(schema, value));
      case ENUM -> writeEnum(schema, value.stringValue());
      case UNION -> writeUnion(schema, value);
      case RECORD -> writeRecord(schema, value);
      case ARRAY, MAP -> writeCollection(schema, value);
    }
  }

  private boolean isTextForm(Schema schema, JsonNode value) {
    return value.isString() && !inDefault && AvroLogicalTypes.hasTextForm(schema);
  }

  private void writeTextForm(Schema schema, String text) throws SchemaViolationException {
    budget.charge(VIOLATION_STEPS);
    String type = schema.getLogicalType().getName();
    JsonNode number = AvroLogicalTypes.parse(schema, text).orElse(null);
    if (number == null) {
      throw new SchemaViolationException(
          AvroLogicalTypes.decimalType(schema) == null
              ? "expected a number, or a " + type + " in ISO 8601"
              : "expected a decimal number");
    }
    if (!hasJsonType(schema, number)) {
      throw new SchemaViolationException("the time is too precise for " + type);
    }
    write(schema, number);
  }

  private boolean hasJsonType(Schema schema, JsonNode value) {
    if (isTextForm(schema, value)) {
      return true;
    }
    return switch (schema.getType()) {
      case NULL -> value.isNull();
      case BOOLEAN -> value.isBoolean();
      case INT, LONG -> value.canConvertToExactIntegral();
      case FLOAT, DOUBLE -> value.isNumber() || JsonTrees.isNonFinite(value);
      case STRING, ENUM -> value.isString();
      case BYTES, FIXED ->
          (inDefault || AvroLogicalTypes.decimalType(schema) == null)
              ? value.isString()
              : value.isNumber();
      case RECORD, MAP -> value.isObject();
      case ARRAY -> value.isArray();
      case UNION -> true;
    };
  }

  private void writeUnion(Schema union, JsonNode value) throws SchemaViolationException {
    if (inDefault || !AvroUnions.hasAlternatives(union)) {
      tryBranches(union.getTypes(), value);
      return;
    }
    OptionalInt selected =
        value.isNumber() || value.isString()
            ? AvroUnions.select(union, value, budget)
            : OptionalInt.empty();
    Integer named = union.getIndexNamed(value.path(TYPE_FIELD).stringValue(""));
    if (selected.isPresent()) {
      writeLong(selected.getAsInt());
      write(union.getTypes().get(selected.getAsInt()), value);
    } else if (named != null) {
      writeLong(named);
      writeNamedBranch(union.getTypes().get(named), value);
    } else {
      tryBranches(union.getTypes(), value);
    }
  }

  private void writeNamedBranch(Schema branch, JsonNode object) throws SchemaViolationException {
    if (branch.getType() == Schema.Type.RECORD) {
      write(branch, object);
    } else if (object.size() == 2 && object.has(AvroUnions.VALUE_FIELD)) {
      writeMember(branch, object.get(AvroUnions.VALUE_FIELD), AvroUnions.VALUE_FIELD);
    } else {
      throw new SchemaViolationException("expected only the fields @type and value");
    }
  }

  /** A default value belongs to the first branch that accepts it, as in Avro's library. */
  private void tryBranches(List<Schema> branches, JsonNode value) throws SchemaViolationException {
    SchemaViolationException deepest = null;
    Schema accepted = null;
    for (int i = 0; i < branches.size(); i++) {
      budget.charge(1);
      Schema branch = branches.get(i);
      if (!hasJsonType(branch, value)) {
        continue;
      }
      int start = out.size();
      try {
        writeLong(i);
        write(branch, value);
      } catch (SchemaViolationException e) {
        budget.charge(VIOLATION_STEPS);
        out.truncateTo(start);
        deepest = (deepest == null || e.depth() > deepest.depth()) ? e : deepest;
        continue;
      }
      if (inDefault || !value.isObject()) {
        return;
      }
      if (accepted != null) {
        throw new SchemaViolationException(
            "the object matches both %s and %s: name its type in @type"
                .formatted(accepted.getFullName(), branch.getFullName()));
      }
      accepted = branch;
    }
    if (accepted == null) {
      writeTaggedOrFail(branches, value, deepest);
    }
  }

  private void writeTaggedOrFail(
      List<Schema> branches, JsonNode value, @Nullable SchemaViolationException deepest)
      throws SchemaViolationException {
    if (!inDefault && value.size() == 1) {
      for (int i = 0; i < branches.size(); i++) {
        String tag = branches.get(i).getFullName();
        if (value.has(tag)) {
          writeLong(i);
          writeMember(branches.get(i), value.get(tag), tag);
          return;
        }
      }
    }
    if (deepest != null) {
      throw deepest;
    }
    String expected =
        branches.stream().map(AvroEncoder::describe).collect(Collectors.joining(" or "));
    budget.chargeBytes(expected.length());
    throw JsonTrees.wrongType(expected, value);
  }

  private void writeRecord(Schema schema, JsonNode value) throws SchemaViolationException {
    for (String name : value.propertyNames()) {
      budget.charge(1);
      if (name.equals(TYPE_FIELD)) {
        if (!schema.getFullName().equals(value.get(name).stringValue(null))) {
          throw new SchemaViolationException(
                  "expected the full name of a type that is allowed here, such as "
                      + schema.getFullName())
              .within(name);
        }
      } else if (!inDefault && schema.getField(name) == null) {
        throw new SchemaViolationException(schema.getFullName() + " has no such field")
            .within(name);
      }
    }
    for (Schema.Field field : schema.getFields()) {
      JsonNode member = value.get(field.name());
      if (member != null) {
        writeMember(field.schema(), member, field.name());
      } else if (!writeDefault(schema, field)) {
        String reason =
            field.hasDefaultValue()
                ? "the field is required, because its default does not match its type"
                : "the field is required";
        throw new SchemaViolationException(reason).within(field.name());
      }
    }
  }

  private void writeCollection(Schema schema, JsonNode value) throws SchemaViolationException {
    if (!value.isEmpty()) {
      writeLong(value.size());
    }
    if (value.isArray()) {
      for (int i = 0; i < value.size(); i++) {
        writeMember(schema.getElementType(), value.get(i), i);
      }
    } else {
      for (var entry : value.properties()) {
        writeWithLength(JsonTrees.toUtf8(entry.getKey()));
        writeMember(schema.getValueType(), entry.getValue(), entry.getKey());
      }
    }
    writeLong(0);
  }

  private void writeMember(Schema schema, JsonNode value, Object nameOrIndex)
      throws SchemaViolationException {
    budget.enter();
    try {
      write(schema, value);
    } catch (SchemaViolationException e) {
      budget.charge(VIOLATION_STEPS);
      throw e.within(nameOrIndex);
    } finally {
      budget.exit();
    }
  }

  private void writeEnum(Schema schema, String symbol) throws SchemaViolationException {
    if (!schema.hasEnumSymbol(symbol)) {
      throw new SchemaViolationException("expected a symbol of the enum " + schema.getFullName());
    }
    writeLong(schema.getEnumOrdinal(symbol));
  }

  private void writeFixed(Schema schema, byte[] bytes) throws SchemaViolationException {
    if (bytes.length != schema.getFixedSize()) {
      throw new SchemaViolationException("expected exactly " + schema.getFixedSize() + " bytes");
    }
    out.write(bytes, 0, bytes.length);
  }

  private byte[] toBytes(Schema schema, JsonNode value) throws SchemaViolationException {
    if (inDefault) {
      return value.stringValue().getBytes(ISO_8859_1);
    }
    LogicalTypes.Decimal decimal = AvroLogicalTypes.decimalType(schema);
    if (decimal == null) {
      return JsonTrees.fromBase64(value.stringValue());
    }
    BigInteger unscaled =
        AvroLogicalTypes.unscaled(decimal, value).orElseThrow(() -> outOfRange(schema));
    byte[] bytes = unscaled.toByteArray();
    if (schema.getType() == Schema.Type.BYTES || bytes.length >= schema.getFixedSize()) {
      return bytes;
    }
    byte[] signExtended = new byte[schema.getFixedSize()];
    Arrays.fill(signExtended, (byte) (unscaled.signum() < 0 ? -1 : 0));
    System.arraycopy(bytes, 0, signExtended, signExtended.length - bytes.length, bytes.length);
    return signExtended;
  }

  private void writeWithLength(byte[] bytes) {
    writeLong(bytes.length);
    out.write(bytes, 0, bytes.length);
  }

  private void writeLong(long value) {
    out.write(scratch, 0, BinaryData.encodeLong(value, scratch, 0));
  }

  private static void requireInRange(Schema schema, boolean isInRange)
      throws SchemaViolationException {
    if (!isInRange) {
      throw outOfRange(schema);
    }
  }

  private static SchemaViolationException outOfRange(Schema schema) {
    return new SchemaViolationException("the number does not fit into " + describe(schema));
  }

  /** Returns the name of a type that is not a union. */
  static String describe(Schema schema) {
    return schema.getLogicalType() instanceof LogicalTypes.Decimal decimal
        ? "decimal(" + decimal.getPrecision() + ", " + decimal.getScale() + ")"
        : schema.getFullName();
  }
}
