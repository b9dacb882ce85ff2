package io.ottla.content.schema;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Map;

/**
 * Checks the binary encoding of a Protobuf message without building it. Unlike the library's
 * parser, it names the invalid field, and rejects a known field with the wrong wire type. It also
 * charges the budget for the memory that decoding will need. Unknown fields are allowed. Not
 * thread-safe.
 */
final class ProtobufValidator {
  private static final int MESSAGE_STEPS = 16;
  private static final int DECLARED_FIELDS_PER_STEP = 4;
  private static final int VALUE_STEPS = 2;
  private static final int UNKNOWN_FIELD_STEPS = 16;

  private final Map<String, Descriptor> messages;
  private final Budget budget;

  /** Creates a validator that looks up the contents of an {@code Any} in {@code messages}. */
  ProtobufValidator(Map<String, Descriptor> messages, Budget budget) {
    this.messages = messages;
    this.budget = budget;
  }

  /** Returns the cost of an empty message. */
  static int steps(Descriptor type) {
    return MESSAGE_STEPS + type.getFieldCount() / DECLARED_FIELDS_PER_STEP;
  }

  static String typeName(String typeUrl) {
    return typeUrl.substring(typeUrl.lastIndexOf('/') + 1);
  }

  /** Checks the bytes up to the stream's current limit. */
  void checkMessage(Descriptor type, CodedInputStream in) throws SchemaViolationException {
    budget.charge(steps(type));
    budget.enter();
    try {
      checkFields(type, in);
    } catch (IOException e) {
      throw malformed();
    }
    budget.exit();
  }

  private void checkFields(Descriptor type, CodedInputStream in)
      throws IOException, SchemaViolationException {
    int[] counts = new int[type.getFieldCount()];
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      int wireType = WireFormat.getTagWireType(tag);
      if (field != null) {
        try {
          checkField(field, wireType, counts[field.getIndex()]++, in);
        } catch (IOException e) {
          throw malformed().within(field.getName());
        } catch (SchemaViolationException e) {
          boolean isItem = field.isRepeated() && !field.isMapField() && !field.isPackable();
          throw (isItem ? e.within(counts[field.getIndex()] - 1) : e).within(field.getName());
        }
      } else if (wireType == WireFormat.WIRETYPE_START_GROUP || !in.skipField(tag)) {
        throw malformed();
      } else {
        budget.charge(UNKNOWN_FIELD_STEPS);
      }
    }
    for (int i = 0; i < counts.length; i++) {
      FieldDescriptor field = type.getField(i);
      if (counts[i] == 0 && field.isRequired()) {
        throw new SchemaViolationException("the field is required").within(field.getName());
      }
    }
  }

  private void checkField(
      FieldDescriptor field, int wireType, int earlierOccurrences, CodedInputStream in)
      throws IOException, SchemaViolationException {
    if (field.isPackable() && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
      int outerLimit = in.pushLimit(in.readRawVarint32());
      while (in.getBytesUntilLimit() > 0) {
        checkScalar(field, in);
      }
      in.popLimit(outerLimit);
    } else if (wireType != field.getLiteType().getWireType()) {
      throw new SchemaViolationException(
          "the field is not encoded as " + ProtobufPrinter.typeName(field));
    } else if (field.getType() != FieldDescriptor.Type.MESSAGE) {
      checkScalar(field, in);
    } else if (earlierOccurrences > 0 && !field.isRepeated()) {
      // Serializers never write this. A parser would merge the parts into an unchecked message.
      throw new SchemaViolationException("the field occurs more than once");
    } else if (field.getMessageType().equals(Any.getDescriptor())) {
      checkAny(in.readBytes());
    } else {
      int outerLimit = in.pushLimit(in.readRawVarint32());
      checkMessage(field.getMessageType(), in);
      in.popLimit(outerLimit);
    }
  }

  private void checkAny(ByteString bytes) throws IOException, SchemaViolationException {
    // Each level of Any holds copies of its contents.
    budget.chargeBytes(4L * bytes.size());
    checkMessage(Any.getDescriptor(), bytes.newCodedInput());
    Any any = Any.parseFrom(bytes);
    Descriptor type = messages.get(typeName(any.getTypeUrl()));
    budget.enter();
    if (Any.getDescriptor().equals(type)) {
      checkAny(any.getValue());
    } else if (type != null) {
      checkMessage(type, any.getValue().newCodedInput());
    }
    budget.exit();
  }

  private void checkScalar(FieldDescriptor field, CodedInputStream in)
      throws IOException, SchemaViolationException {
    budget.charge(VALUE_STEPS);
    switch (field.getType()) {
      case STRING -> {
        if (!in.readBytes().isValidUtf8()) {
          throw new SchemaViolationException("the string is not valid UTF-8");
        }
      }
      case ENUM -> checkEnum(field.getEnumType(), in.readEnum());
      case BYTES -> in.skipRawBytes(in.readRawVarint32());
      case FLOAT, FIXED32, SFIXED32 -> in.skipRawBytes(Integer.BYTES);
      case DOUBLE, FIXED64, SFIXED64 -> in.skipRawBytes(Long.BYTES);
      default -> in.readRawVarint64();
    }
  }

  static void checkEnum(EnumDescriptor type, int number) throws SchemaViolationException {
    if (type.isClosed() && type.findValueByNumber(number) == null) {
      throw new SchemaViolationException("expected a value of the enum " + type.getFullName());
    }
  }

  private static SchemaViolationException malformed() {
    return new SchemaViolationException("the Protobuf encoding is malformed or truncated");
  }
}
