package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.FieldMask;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.ListValue;
import com.google.protobuf.Message;
import com.google.protobuf.NullValue;
import com.google.protobuf.Struct;
import com.google.protobuf.Timestamp;
import com.google.protobuf.Value;
import com.google.protobuf.WrappersProto;
import com.google.protobuf.util.JsonFormat;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Builds a Protobuf message from its standard JSON mapping ("ProtoJSON Format"). The library's
 * parser has no budget, and its errors quote values instead of naming fields, so it is used only
 * for the well-known types. Not thread-safe.
 */
final class ProtobufEncoder {
  private static final String TYPE_FIELD = "@type";
  private static final int WELL_KNOWN_STEPS_PER_CHAR = 4;

  private static final Map<Descriptor, Message> WELL_KNOWN =
      Stream.<Message>of(
              Duration.getDefaultInstance(),
              FieldMask.getDefaultInstance(),
              ListValue.getDefaultInstance(),
              Struct.getDefaultInstance(),
              Timestamp.getDefaultInstance(),
              Value.getDefaultInstance())
          .collect(
              Collectors.toUnmodifiableMap(Message::getDescriptorForType, prototype -> prototype));

  private final Map<String, Descriptor> messages;
  private final Budget budget;
  private final Map<Descriptor, Map<String, FieldDescriptor>> fieldsByJsonName = new HashMap<>();

  /** Creates an encoder that looks up the contents of an {@code Any} in {@code messages}. */
  ProtobufEncoder(Map<String, Descriptor> messages, Budget budget) {
    this.messages = messages;
    this.budget = budget;
  }

  /** Converts a value, and may modify it. Does not check that required fields are present. */
  Message toMessage(Descriptor type, JsonNode value) throws SchemaViolationException {
    budget.charge(ProtobufValidator.steps(type));
    if (WELL_KNOWN.containsKey(type)) {
      return toWellKnown(type, value);
    }
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    if (isWrapper(type)) {
      FieldDescriptor field = type.getFields().getFirst();
      return message.setField(field, toValue(field, value)).buildPartial();
    }
    if (!(value instanceof ObjectNode object)) {
      throw JsonTrees.wrongType(type.getFullName(), value);
    }
    if (type.equals(Any.getDescriptor()) && !object.isEmpty()) {
      return toAny(object);
    }
    for (var entry : object.properties()) {
      try {
        FieldDescriptor field = findField(type, entry.getKey());
        if (!field.getName().equals(entry.getKey()) && object.has(field.getName())) {
          throw new SchemaViolationException("the field also occurs as " + field.getName());
        }
        setField(message, field, entry.getValue());
      } catch (SchemaViolationException e) {
        throw e.within(entry.getKey());
      }
    }
    return message.buildPartial();
  }

  private FieldDescriptor findField(Descriptor type, String name) throws SchemaViolationException {
    // The library would resolve a name with dots in a nested type.
    FieldDescriptor field = name.contains(".") ? null : type.findFieldByName(name);
    if (field == null || field.isExtension()) {
      field = fieldsByJsonName.computeIfAbsent(type, ProtobufEncoder::indexByJsonName).get(name);
    }
    if (field == null) {
      throw new SchemaViolationException(type.getFullName() + " has no such field");
    }
    return field;
  }

  private static Map<String, FieldDescriptor> indexByJsonName(Descriptor type) {
    return type.getFields().stream()
        .collect(
            Collectors.toMap(FieldDescriptor::getJsonName, field -> field, (first, _) -> first));
  }

  private void setField(DynamicMessage.Builder message, FieldDescriptor field, JsonNode value)
      throws SchemaViolationException {
    if (value.isNull() && (field.isRepeated() || !representsNull(field))) {
      return;
    }
    if (field.isMapField()) {
      message.setField(field, toEntries(field.getMessageType(), value));
    } else if (field.isRepeated()) {
      message.setField(field, toItems(field, value));
    } else {
      OneofDescriptor oneof = field.getRealContainingOneof();
      if (oneof != null && message.hasOneof(oneof)) {
        throw new SchemaViolationException(
            "another field of the oneof " + oneof.getName() + " is set");
      }
      message.setField(field, toValue(field, value));
    }
  }

  private List<Object> toItems(FieldDescriptor field, JsonNode array)
      throws SchemaViolationException {
    require(array.isArray(), "array", array);
    List<Object> items = new ArrayList<>();
    for (JsonNode item : array) {
      try {
        items.add(toValue(field, item));
      } catch (SchemaViolationException e) {
        throw e.within(items.size());
      }
    }
    return items;
  }

  private List<Message> toEntries(Descriptor entryType, JsonNode object)
      throws SchemaViolationException {
    require(object.isObject(), "object", object);
    FieldDescriptor keyField = entryType.findFieldByNumber(1);
    FieldDescriptor valueField = entryType.findFieldByNumber(2);
    List<Message> entries = new ArrayList<>();
    for (var entry : object.properties()) {
      budget.charge(ProtobufValidator.steps(entryType));
      String key = entry.getKey();
      boolean isBoolean =
          keyField.getType() == FieldDescriptor.Type.BOOL
              && (key.equals("true") || key.equals("false"));
      try {
        entries.add(
            DynamicMessage.newBuilder(entryType)
                .setField(
                    keyField,
                    isBoolean ? Boolean.valueOf(key) : toValue(keyField, StringNode.valueOf(key)))
                .setField(valueField, toValue(valueField, entry.getValue()))
                .buildPartial());
      } catch (SchemaViolationException e) {
        throw e.within(key);
      }
    }
    return entries;
  }

  private Object toValue(FieldDescriptor field, JsonNode value) throws SchemaViolationException {
    budget.charge(1);
    return switch (field.getJavaType()) {
      case INT -> toInteger(field, value, Integer.SIZE).intValue();
      case LONG -> toInteger(field, value, Long.SIZE).longValue();
      case FLOAT -> toFloatingPoint(field, value, Float::valueOf);
      case DOUBLE -> toFloatingPoint(field, value, Double::valueOf);
      case BOOLEAN -> require(value.isBoolean(), "bool", value).booleanValue();
      case STRING ->
          new String(
              JsonTrees.toUtf8(require(value.isString(), "string", value).stringValue()), UTF_8);
      case BYTE_STRING ->
          ByteString.copyFrom(
              JsonTrees.fromBase64(require(value.isString(), "bytes", value).stringValue()));
      case ENUM -> toEnum(field, value);
      case MESSAGE -> toMessage(field.getMessageType(), value);
    };
  }

  private static BigInteger toInteger(FieldDescriptor field, JsonNode value, int bits)
      throws SchemaViolationException {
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
    return integer;
  }

  private static Number toFloatingPoint(
      FieldDescriptor field, JsonNode value, Function<String, Number> parser)
      throws SchemaViolationException {
    if (JsonTrees.isNonFinite(value)) {
      return parser.apply(value.stringValue());
    }
    Number number = parser.apply(toNumber(field, value).toString());
    if (Double.isInfinite(number.doubleValue())) {
      throw outOfRange(field);
    }
    return number;
  }

  private static BigDecimal toNumber(FieldDescriptor field, JsonNode value)
      throws SchemaViolationException {
    if (value.isNumber()) {
      return value.decimalValue();
    }
    return Optional.of(value)
        .filter(JsonNode::isString)
        .flatMap(text -> JsonTrees.parseNumber(text.stringValue()))
        .orElseThrow(() -> JsonTrees.wrongType(ProtobufPrinter.typeName(field), value));
  }

  private EnumValueDescriptor toEnum(FieldDescriptor field, JsonNode value)
      throws SchemaViolationException {
    EnumDescriptor type = field.getEnumType();
    EnumValueDescriptor constant = null;
    if (value.isString()) {
      constant = type.findValueByName(value.stringValue());
    } else if (value.isIntegralNumber() && value.canConvertToInt()) {
      new ProtobufValidator(messages, budget).checkEnum(type, value.intValue());
      constant = type.findValueByNumberCreatingIfUnknown(value.intValue());
    } else if (value.isNull() && representsNull(field)) {
      constant = type.getValues().getFirst();
    }
    if (constant == null) {
      throw new SchemaViolationException("expected a value of the enum " + type.getFullName());
    }
    return constant;
  }

  private Message toWellKnown(Descriptor type, JsonNode value) throws SchemaViolationException {
    String json = JsonTrees.canonical(value);
    budget.charge((long) WELL_KNOWN_STEPS_PER_CHAR * json.length());
    Message.Builder message = WELL_KNOWN.get(type).newBuilderForType();
    try {
      JsonFormat.parser().merge(json, message);
      return message.build();
    } catch (InvalidProtocolBufferException e) {
      throw new SchemaViolationException("expected the JSON form of " + type.getFullName());
    }
  }

  private Message toAny(ObjectNode object) throws SchemaViolationException {
    String url = object.path(TYPE_FIELD).stringValue("");
    Descriptor type =
        url != null && url.contains("/") ? messages.get(ProtobufValidator.typeName(url)) : null;
    if (type == null) {
      throw new SchemaViolationException(
              "expected the type URL of a message that the schema declares or imports")
          .within(TYPE_FIELD);
    }
    object.remove(TYPE_FIELD);
    boolean hasSpecialForm =
        WELL_KNOWN.containsKey(type) || isWrapper(type) || type.equals(Any.getDescriptor());
    if (hasSpecialForm && (object.size() != 1 || !object.has("value"))) {
      throw new SchemaViolationException("expected only the fields @type and value");
    }
    ByteString contents =
        toMessage(type, hasSpecialForm ? object.get("value") : object).toByteString();
    budget.chargeBytes(contents.size());
    return Any.newBuilder().setTypeUrl(url).setValue(contents).build();
  }

  private static boolean isWrapper(Descriptor type) {
    return type.getFile().equals(WrappersProto.getDescriptor());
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
