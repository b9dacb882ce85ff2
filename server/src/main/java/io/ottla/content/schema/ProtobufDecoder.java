package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Any;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.NullValue;
import com.google.protobuf.Timestamp;
import com.google.protobuf.WireFormat;
import com.google.protobuf.util.JsonFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.exc.StreamConstraintsException;

/**
 * Converts a message that {@link ProtobufValidator} has accepted to its standard JSON mapping
 * ("ProtoJSON Format"), with the original field names and with zero values. Not thread-safe.
 *
 * <p>The library is used only for the well-known types. Its {@code DynamicMessage} leaves an entry
 * for each undeclared enum number in the schema's descriptor, so a few dozen events could fill the
 * heap.
 */
final class ProtobufDecoder {
  /** The member that has the encoded fields that a message does not declare, in base64. */
  static final String UNKNOWN_FIELDS = "@unknown";

  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().omittingInsignificantWhitespace();

  /** The value of an absent field of any type. */
  private static final WireValue ZERO = new WireValue(0, 0, 0, null);

  private final Map<String, Descriptor> messages;
  private final byte[] payload;
  private final JsonGenerator out;
  private final Budget budget;

  /**
   * One occurrence of a field.
   *
   * @param bits the value of a numeric field
   * @param start the position of a length-delimited value in the payload, or -1 for a number
   * @param previous the preceding occurrence of a repeated field, or else {@link #ZERO}, which
   *     alone has null
   */
  private record WireValue(long bits, int start, int length, @Nullable WireValue previous) {
    boolean isPresent() {
      return previous != null;
    }

    /** Returns the occurrences up to this one, in their order. */
    Iterable<WireValue> allOccurrences() {
      Deque<WireValue> all = new ArrayDeque<>();
      for (WireValue value = this; value.previous != null; value = value.previous) {
        all.addFirst(value);
      }
      return all;
    }
  }

  private ProtobufDecoder(
      Map<String, Descriptor> messages, byte[] payload, JsonGenerator out, Budget budget) {
    this.messages = messages;
    this.payload = payload;
    this.out = out;
    this.budget = budget;
  }

  /**
   * Converts the message from position {@code start} to the end of the payload.
   *
   * @param namesType whether the object gets the message's name as {@link JsonTrees#TYPE_FIELD}
   * @throws IOException if the type of an {@code Any} is not in {@code messages}, or the JSON form
   *     of a well-known type denotes another value
   * @throws IllegalArgumentException if a well-known type is out of range
   */
  static byte[] toJson(
      Map<String, Descriptor> messages,
      Descriptor type,
      byte[] payload,
      int start,
      boolean namesType,
      Budget budget)
      throws IOException {
    var json = new BoundedOutput(budget);
    try (JsonGenerator out = JsonTrees.FACTORY.createGenerator(ObjectWriteContext.empty(), json)) {
      out.writeStartObject();
      if (namesType) {
        out.writeStringProperty(JsonTrees.TYPE_FIELD, type.getFullName());
      }
      new ProtobufDecoder(messages, payload, out, budget)
          .writeFields(type, new WireValue(0, start, payload.length - start, null));
      out.writeEndObject();
    }
    return json.toByteArray();
  }

  /**
   * Returns the last occurrence of each field by its index, or {@link #ZERO}. One more element has
   * the unknown fields, with their tags.
   */
  private WireValue[] readFields(Descriptor type, WireValue message) throws IOException {
    int unknown = type.getFieldCount();
    var values = new WireValue[unknown + 1];
    Arrays.fill(values, ZERO);
    var oneofCases = new FieldDescriptor[type.toProto().getOneofDeclCount()];
    CodedInputStream in = open(message);
    while (!in.isAtEnd()) {
      int tagPosition = in.getTotalBytesRead();
      int tag = in.readTag();
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      if (field == null) {
        in.skipField(tag);
        values[unknown] =
            new WireValue(
                0,
                message.start() + tagPosition,
                in.getTotalBytesRead() - tagPosition,
                values[unknown]);
        continue;
      }
      OneofDescriptor oneof = field.getContainingOneof();
      if (oneof != null) {
        FieldDescriptor replaced = oneofCases[oneof.getIndex()];
        if (replaced != null) {
          values[replaced.getIndex()] = ZERO;
        }
        oneofCases[oneof.getIndex()] = field;
      }
      WireValue previous = field.isRepeated() ? values[field.getIndex()] : ZERO;
      values[field.getIndex()] =
          readValue(in, message.start(), WireFormat.getTagWireType(tag), previous);
    }
    return values;
  }

  private static WireValue readValue(
      CodedInputStream in, int streamStart, int wireType, WireValue previous) throws IOException {
    long bits =
        switch (wireType) {
          case WireFormat.WIRETYPE_FIXED32 -> in.readRawLittleEndian32();
          case WireFormat.WIRETYPE_FIXED64 -> in.readRawLittleEndian64();
          default -> in.readRawVarint64();
        };
    if (wireType != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
      return new WireValue(bits, -1, 0, previous);
    }
    var value = new WireValue(0, streamStart + in.getTotalBytesRead(), (int) bits, previous);
    in.skipRawBytes(value.length());
    return value;
  }

  private void writeMessage(Descriptor type, WireValue message) throws IOException {
    Message prototype = WellKnownTypes.prototype(type);
    if (prototype != null) {
      String json = printWellKnown(prototype.getParserForType().parseFrom(open(message)));
      // Copying removes the library's escapes of characters such as "=", which a search would miss.
      try (JsonParser parser = JsonTrees.FACTORY.createParser(ObjectReadContext.empty(), json)) {
        parser.nextToken();
        out.copyCurrentStructure(parser);
      } catch (StreamConstraintsException e) {
        throw new LimitExceededException("a Struct has a name that is too long");
      }
    } else if (WellKnownTypes.isWrapper(type)) {
      writeValue(type.getFields().getFirst(), readFields(type, message)[0]);
    } else {
      out.writeStartObject();
      if (type.equals(Any.getDescriptor())) {
        WireValue[] values = readFields(type, message);
        writeAny(text(values[0]), values[1]);
      } else {
        writeFields(type, message);
      }
      out.writeEndObject();
    }
  }

  /** The library prints the path {@code line_1} as {@code line1}, and an empty Value as null. */
  private static String printWellKnown(Message message) throws InvalidProtocolBufferException {
    String json = PRINTER.print(message);
    if (!(message instanceof Timestamp || message instanceof Duration)) {
      Message.Builder parsed = message.newBuilderForType();
      JsonFormat.parser().merge(json, parsed);
      if (!parsed.build().equals(message)) {
        throw new InvalidProtocolBufferException("the JSON form denotes another value");
      }
    }
    return json;
  }

  private void writeAny(String typeUrl, WireValue contents) throws IOException {
    if (typeUrl.isEmpty() && contents.length() == 0) {
      return;
    }
    Descriptor type = messages.get(ProtobufValidator.typeName(typeUrl));
    if (type == null) {
      throw new InvalidProtocolBufferException("the type of an Any is not imported");
    }
    out.writeStringProperty(JsonTrees.TYPE_FIELD, typeUrl);
    if (WellKnownTypes.hasSpecialForm(type)) {
      out.writeName("value");
      writeMessage(type, contents);
    } else {
      writeFields(type, contents);
    }
  }

  private void writeFields(Descriptor type, WireValue message) throws IOException {
    budget.charge(ProtobufValidator.steps(type));
    WireValue[] values = readFields(type, message);
    for (int i = 0; i < type.getFieldCount(); i++) {
      FieldDescriptor field = type.getField(i);
      WireValue last = values[i];
      if (last.isPresent() || !field.hasPresence()) {
        out.writeName(field.getName());
        if (!field.isRepeated()) {
          writeValue(field, last);
        } else if (field.isMapField()) {
          writeEntries(field.getMessageType(), last);
        } else {
          writeItems(field, last);
        }
      }
    }
    WireValue unknown = values[type.getFieldCount()];
    if (unknown.isPresent()) {
      var bytes = new ByteArrayOutputStream();
      unknown
          .allOccurrences()
          .forEach(field -> bytes.write(payload, field.start(), field.length()));
      out.writeBinaryProperty(UNKNOWN_FIELDS, bytes.toByteArray());
    }
  }

  private void writeItems(FieldDescriptor field, WireValue last) throws IOException {
    out.writeStartArray();
    for (WireValue value : last.allOccurrences()) {
      if (field.isPackable() && value.start() >= 0) {
        CodedInputStream packed = open(value);
        while (!packed.isAtEnd()) {
          writeValue(
              field, readValue(packed, value.start(), field.getLiteType().getWireType(), ZERO));
        }
      } else {
        writeValue(field, value);
      }
    }
    out.writeEndArray();
  }

  private void writeEntries(Descriptor entryType, WireValue last) throws IOException {
    FieldDescriptor keyField = entryType.findFieldByNumber(1);
    Map<String, WireValue> entries = new LinkedHashMap<>();
    for (WireValue entry : last.allOccurrences()) {
      WireValue[] keyAndValue = readFields(entryType, entry);
      entries.put(toText(keyField, keyAndValue[0]), keyAndValue[1]);
    }
    out.writeStartObject();
    for (var entry : entries.entrySet()) {
      out.writeName(entry.getKey());
      writeValue(entryType.findFieldByNumber(2), entry.getValue());
    }
    out.writeEndObject();
  }

  private void writeValue(FieldDescriptor field, WireValue value) throws IOException {
    switch (field.getJavaType()) {
      case INT -> out.writeNumber(toInteger(field, value.bits()));
      case LONG -> out.writeString(toText(field, value));
      case FLOAT -> out.writeNumber(Float.intBitsToFloat((int) value.bits()));
      case DOUBLE -> out.writeNumber(Double.longBitsToDouble(value.bits()));
      case BOOLEAN -> out.writeBoolean(value.bits() != 0);
      case STRING -> out.writeUTF8String(payload, value.start(), value.length());
      case BYTE_STRING -> out.writeBinary(payload, value.start(), value.length());
      case ENUM -> writeEnum(field, (int) value.bits());
      case MESSAGE -> writeMessage(field.getMessageType(), value);
    }
  }

  private void writeEnum(FieldDescriptor field, int number) {
    EnumValueDescriptor constant = field.getEnumType().findValueByNumber(number);
    if (field.getEnumType().equals(NullValue.getDescriptor()) && constant != null) {
      out.writeNull();
    } else if (constant == null) {
      out.writeNumber(number);
    } else {
      out.writeString(constant.getName());
    }
  }

  /** Formats a string, a bool or an integer. */
  private String toText(FieldDescriptor field, WireValue value) {
    return switch (field.getType()) {
      case STRING -> text(value);
      case BOOL -> Boolean.toString(value.bits() != 0);
      case UINT64, FIXED64 -> Long.toUnsignedString(value.bits());
      default -> Long.toString(toInteger(field, value.bits()));
    };
  }

  private static long toInteger(FieldDescriptor field, long bits) {
    return switch (field.getType()) {
      case INT32, SFIXED32 -> (int) bits;
      case UINT32, FIXED32 -> Integer.toUnsignedLong((int) bits);
      case SINT32 -> CodedInputStream.decodeZigZag32((int) bits);
      case SINT64 -> CodedInputStream.decodeZigZag64(bits);
      default -> bits;
    };
  }

  private String text(WireValue value) {
    return new String(payload, value.start(), value.length(), UTF_8);
  }

  private CodedInputStream open(WireValue value) {
    return CodedInputStream.newInstance(payload, value.start(), value.length());
  }
}
