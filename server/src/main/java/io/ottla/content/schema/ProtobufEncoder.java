package io.ottla.content.schema;

import static io.ottla.content.schema.JsonTrees.TYPE_FIELD;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.NullValue;
import com.google.protobuf.Value;
import com.google.protobuf.WireFormat;
import com.google.protobuf.util.JsonFormat;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.BooleanNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Encodes a Protobuf message from its standard JSON mapping ("ProtoJSON Format"). The library's
 * parser has no budget, and its errors quote values instead of naming fields, so it is used only
 * for the well-known types. Not thread-safe.
 */
final class ProtobufEncoder {

  private static final String CONFLUENT_DECIMAL = "confluent.type.Decimal";
  private static final int WIRE_TYPE_BITS = 3;
  private static final int WELL_KNOWN_STEPS_PER_CHAR = 4;

  private final Map<String, Descriptor> messages;
  private final Budget budget;
  private final Map<Descriptor, Map<String, FieldDescriptor>> fieldsByJsonName = new HashMap<>();

  /** Creates an encoder that looks up the contents of an {@code Any} in {@code messages}. */
  ProtobufEncoder(Map<String, Descriptor> messages, Budget budget) {
    this.messages = messages;
    this.budget = budget;
  }

  /** Converts a value, and may modify it. Does not check that required fields are present. */
  byte[] toMessage(Descriptor type, JsonNode value) throws SchemaViolationException {
    budget.charge(ProtobufValidator.steps(type));
    Message prototype = WellKnownTypes.prototype(type);
    if (prototype != null) {
      return toWellKnown(prototype, value);
    }
    var out = new BoundedOutput(budget);
    if (WellKnownTypes.isWrapper(type)) {
      writeField(out, type.getFields().getFirst(), value);
      return out.toByteArray();
    }
    if (type.getFullName().equals(CONFLUENT_DECIMAL) && value.isString()) {
      return toMessage(type, toDecimalFields(value.stringValue()));
    }
    if (!(value instanceof ObjectNode object)) {
      throw JsonTrees.wrongType(type.getFullName(), value);
    }
    if (type.equals(Any.getDescriptor()) && !object.isEmpty()) {
      return toAny(object);
    }
    JsonNode unknownFields = object.remove(ProtobufDecoder.UNKNOWN_FIELDS);
    for (var entry : presentFields(type, object).entrySet()) {
      try {
        writeField(out, entry.getKey(), object.get(entry.getValue()));
      } catch (SchemaViolationException e) {
        throw e.within(entry.getValue());
      }
    }
    if (unknownFields != null) {
      byte[] bytes =
          JsonTrees.fromBase64(
              require(unknownFields.isString(), "bytes", unknownFields).stringValue());
      out.write(bytes, 0, bytes.length);
    }
    return out.toByteArray();
  }

  /** Keeps the scale as it is written, like Confluent's libraries. */
  private static JsonNode toDecimalFields(String text) throws SchemaViolationException {
    if (JsonTrees.parseNumber(text).isEmpty()) {
      throw new SchemaViolationException("expected a decimal number");
    }
    var number = new BigDecimal(text);
    return JsonNodeFactory.instance
        .objectNode()
        .put("value", Base64.getEncoder().encodeToString(number.unscaledValue().toByteArray()))
        .put("precision", number.precision())
        .put("scale", number.scale());
  }

  /**
   * Returns the fields that an object sets, in the order of their numbers, with their names in the
   * object.
   */
  private Map<FieldDescriptor, String> presentFields(Descriptor type, ObjectNode object)
      throws SchemaViolationException {
    Map<FieldDescriptor, String> names = new TreeMap<>();
    Set<OneofDescriptor> oneofs = new HashSet<>();
    for (var entry : object.properties()) {
      String name = entry.getKey();
      FieldDescriptor field = findField(type, name);
      if (entry.getValue().isNull() && (field.isRepeated() || !representsNull(field))) {
        continue;
      }
      String otherName = names.put(field, name);
      if (otherName != null) {
        throw new SchemaViolationException("the field also occurs as " + otherName).within(name);
      }
      OneofDescriptor oneof = field.getRealContainingOneof();
      if (oneof != null && !oneofs.add(oneof)) {
        throw new SchemaViolationException(
                "another field of the oneof " + oneof.getName() + " is set")
            .within(name);
      }
    }
    return names;
  }

  private FieldDescriptor findField(Descriptor type, String name) throws SchemaViolationException {
    // The library would resolve a name with dots in a nested type.
    FieldDescriptor field = name.contains(".") ? null : type.findFieldByName(name);
    if (field == null || field.isExtension()) {
      field = fieldsByJsonName.computeIfAbsent(type, ProtobufEncoder::indexByJsonName).get(name);
    }
    if (field == null) {
      throw new SchemaViolationException(type.getFullName() + " has no such field").within(name);
    }
    return field;
  }

  private static Map<String, FieldDescriptor> indexByJsonName(Descriptor type) {
    return type.getFields().stream()
        .collect(
            Collectors.toMap(FieldDescriptor::getJsonName, field -> field, (first, _) -> first));
  }

  private void writeField(BoundedOutput out, FieldDescriptor field, JsonNode value)
      throws SchemaViolationException {
    if (field.isMapField()) {
      writeEntries(out, field, require(value.isObject(), "object", value));
    } else if (field.isRepeated()) {
      writeItems(out, field, require(value.isArray(), "array", value));
    } else {
      int start = out.size();
      writeTag(out, field, field.getLiteType().getWireType());
      boolean isZero = writeValue(out, field, value);
      if (isZero && !field.hasPresence()) {
        out.truncateTo(start);
      }
    }
  }

  private void writeItems(BoundedOutput out, FieldDescriptor field, JsonNode array)
      throws SchemaViolationException {
    boolean isPacked = field.isPacked() && !array.isEmpty();
    BoundedOutput items = isPacked ? new BoundedOutput(budget) : out;
    for (int i = 0; i < array.size(); i++) {
      if (!isPacked) {
        writeTag(items, field, field.getLiteType().getWireType());
      }
      try {
        writeValue(items, field, array.get(i));
      } catch (SchemaViolationException e) {
        throw e.within(i);
      }
    }
    if (isPacked) {
      writeTag(out, field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      writeWithLength(out, items.toByteArray());
    }
  }

  private void writeEntries(BoundedOutput out, FieldDescriptor field, JsonNode object)
      throws SchemaViolationException {
    Descriptor entryType = field.getMessageType();
    FieldDescriptor keyField = entryType.findFieldByNumber(1);
    FieldDescriptor valueField = entryType.findFieldByNumber(2);
    for (var entry : object.properties()) {
      budget.charge(ProtobufValidator.steps(entryType));
      String key = entry.getKey();
      boolean isBoolean =
          keyField.getType() == FieldDescriptor.Type.BOOL
              && (key.equals("true") || key.equals("false"));
      var encoded = new BoundedOutput(budget);
      try {
        writeTag(encoded, keyField, keyField.getLiteType().getWireType());
        writeValue(
            encoded,
            keyField,
            isBoolean ? BooleanNode.valueOf(key.equals("true")) : StringNode.valueOf(key));
        writeTag(encoded, valueField, valueField.getLiteType().getWireType());
        writeValue(encoded, valueField, entry.getValue());
      } catch (SchemaViolationException e) {
        throw e.within(key);
      }
      writeTag(out, field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      writeWithLength(out, encoded.toByteArray());
    }
  }

  /** Writes a value without its tag, and returns whether it is zero or empty. */
  private boolean writeValue(BoundedOutput out, FieldDescriptor field, JsonNode value)
      throws SchemaViolationException {
    budget.charge(1);
    int wireType = field.getLiteType().getWireType();
    if (wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
      byte[] bytes = toBytes(field, value);
      writeWithLength(out, bytes);
      return bytes.length == 0;
    }
    long bits = toBits(field, value);
    if (wireType == WireFormat.WIRETYPE_VARINT) {
      writeVarint(out::write, bits);
    } else {
      int width = wireType == WireFormat.WIRETYPE_FIXED32 ? Integer.SIZE : Long.SIZE;
      for (int shift = 0; shift < width; shift += Byte.SIZE) {
        out.write((int) (bits >>> shift));
      }
    }
    return bits == 0;
  }

  private byte[] toBytes(FieldDescriptor field, JsonNode value) throws SchemaViolationException {
    return switch (field.getType()) {
      case STRING -> JsonTrees.toUtf8(require(value.isString(), "string", value).stringValue());
      case BYTES -> JsonTrees.fromBase64(require(value.isString(), "bytes", value).stringValue());
      default -> toMessage(field.getMessageType(), value);
    };
  }

  private static long toBits(FieldDescriptor field, JsonNode value)
      throws SchemaViolationException {
    return switch (field.getType()) {
      case BOOL -> require(value.isBoolean(), "bool", value).booleanValue() ? 1 : 0;
      case ENUM -> toEnum(field, value);
      case FLOAT ->
          Float.floatToIntBits(toFloatingPoint(field, value, Float::valueOf).floatValue());
      case DOUBLE ->
          Double.doubleToLongBits(toFloatingPoint(field, value, Double::valueOf).doubleValue());
      case SINT32, SINT64 -> CodedOutputStream.encodeZigZag64(toInteger(field, value));
      default -> toInteger(field, value);
    };
  }

  private static void writeTag(BoundedOutput out, FieldDescriptor field, int wireType) {
    writeVarint(out::write, ((long) field.getNumber() << WIRE_TYPE_BITS) | wireType);
  }

  private static void writeWithLength(BoundedOutput out, byte[] bytes) {
    writeVarint(out::write, bytes.length);
    out.write(bytes, 0, bytes.length);
  }

  static void writeVarint(IntConsumer out, long value) {
    long rest = value;
    while ((rest >>> 7) != 0) {
      out.accept((int) rest | 0x80);
      rest >>>= 7;
    }
    out.accept((int) rest);
  }

  private static long toInteger(FieldDescriptor field, JsonNode value)
      throws SchemaViolationException {
    int bits = field.getJavaType() == FieldDescriptor.JavaType.INT ? Integer.SIZE : Long.SIZE;
    BigDecimal number = toNumber(field, value);
    BigInteger integer = number.toBigInteger();
    boolean isInRange =
        switch (field.getType()) {
          case UINT32, UINT64, FIXED32, FIXED64 ->
              integer.signum() >= 0 && integer.bitLength() <= bits;
          default -> integer.bitLength() < bits;
        };
    if (number.scale() > 0 || !isInRange) {
      throw outOfRange(field);
    }
    return integer.longValue();
  }

  private static Number toFloatingPoint(
      FieldDescriptor field, JsonNode value, Function<String, Number> parser)
      throws SchemaViolationException {
    if (JsonTrees.isNonFinite(value)) {
      return parser.apply(value.stringValue());
    }
    BigDecimal exact = toNumber(field, value);
    // A BigDecimal has no negative zero.
    boolean isNegativeZero = exact.signum() == 0 && value.asString().startsWith("-");
    Number number = parser.apply(isNegativeZero ? "-0" : exact.toString());
    if (Double.isInfinite(number.doubleValue())) {
      throw outOfRange(field);
    }
    return number;
  }

  private static BigDecimal toNumber(FieldDescriptor field, JsonNode value)
      throws SchemaViolationException {
    if (value.isNumber()) {
      return value.decimalValue().stripTrailingZeros();
    }
    return Optional.of(value)
        .filter(JsonNode::isString)
        .flatMap(text -> JsonTrees.parseNumber(text.stringValue()))
        .orElseThrow(() -> JsonTrees.wrongType(ProtobufPrinter.typeName(field), value));
  }

  private static int toEnum(FieldDescriptor field, JsonNode value) throws SchemaViolationException {
    EnumDescriptor type = field.getEnumType();
    EnumValueDescriptor constant = null;
    if (value.isString()) {
      constant = type.findValueByName(value.stringValue());
    } else if (value.canConvertToExactIntegral() && value.canConvertToInt()) {
      ProtobufValidator.checkEnum(type, value.intValue());
      return value.intValue();
    } else if (value.isNull() && representsNull(field)) {
      constant = type.getValues().getFirst();
    }
    if (constant == null) {
      throw new SchemaViolationException("expected a value of the enum " + type.getFullName());
    }
    return constant.getNumber();
  }

  private byte[] toWellKnown(Message prototype, JsonNode value) throws SchemaViolationException {
    String json = JsonTrees.canonical(value);
    budget.charge((long) WELL_KNOWN_STEPS_PER_CHAR * json.length());
    if (!WellKnownTypes.isParsedExactly(prototype, value)) {
      throw notTheJsonFormOf(prototype);
    }
    Message.Builder message = prototype.newBuilderForType();
    try {
      JsonFormat.parser().merge(json, message);
      return message.build().toByteArray();
    } catch (InvalidProtocolBufferException e) {
      throw notTheJsonFormOf(prototype);
    }
  }

  private static SchemaViolationException notTheJsonFormOf(Message prototype) {
    return new SchemaViolationException(
        "expected the JSON form of " + prototype.getDescriptorForType().getFullName());
  }

  private byte[] toAny(ObjectNode object) throws SchemaViolationException {
    String url = object.path(TYPE_FIELD).stringValue("");
    Descriptor type =
        url != null && url.contains("/") ? messages.get(ProtobufValidator.typeName(url)) : null;
    if (type == null) {
      throw new SchemaViolationException(
              "expected the type URL of a message that the schema declares or imports")
          .within(TYPE_FIELD);
    }
    object.remove(TYPE_FIELD);
    boolean hasSpecialForm = WellKnownTypes.hasSpecialForm(type);
    if (hasSpecialForm && (object.size() != 1 || !object.has("value"))) {
      throw new SchemaViolationException("expected only the fields @type and value");
    }
    ByteString contents =
        ByteString.copyFrom(toMessage(type, hasSpecialForm ? object.get("value") : object));
    budget.chargeBytes(contents.size());
    return Any.newBuilder().setTypeUrl(url).setValue(contents).build().toByteArray();
  }

  private static boolean representsNull(FieldDescriptor field) {
    return switch (field.getType()) {
      case MESSAGE -> field.getMessageType().equals(Value.getDescriptor());
      case ENUM -> field.getEnumType().equals(NullValue.getDescriptor());
      default -> false;
    };
  }

  private static JsonNode require(boolean hasType, String expected, JsonNode value)
      throws SchemaViolationException {
    if (!hasType) {
      throw JsonTrees.wrongType(expected, value);
    }
    return value;
  }

  private static SchemaViolationException outOfRange(FieldDescriptor field) {
    return new SchemaViolationException(
        "the number does not fit into " + ProtobufPrinter.typeName(field));
  }
}
