package io.ottla.content.schema;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The rules of the Protobuf language that protoc checks and protobuf-java does not. Clients in
 * other languages cannot load a schema that breaks them.
 */
final class ProtobufRules {
  static final int MAX_FIELD_NUMBER = (1 << 29) - 1;

  private static final Range<Integer> RESERVED_BY_PROTOBUF = Range.closed(19_000, 19_999);

  private static final Set<FieldDescriptor.JavaType> MAP_KEYS =
      Set.of(
          FieldDescriptor.JavaType.INT,
          FieldDescriptor.JavaType.LONG,
          FieldDescriptor.JavaType.BOOLEAN,
          FieldDescriptor.JavaType.STRING);

  private ProtobufRules() {}

  static boolean isProto3(FileDescriptor file) {
    return file.toProto().getSyntax().equals("proto3");
  }

  static void check(FileDescriptor file) throws InvalidSchemaException {
    checkScope(file.getMessageTypes(), file.getEnumTypes(), file.getExtensions());
  }

  private static void checkScope(
      List<Descriptor> messages, List<EnumDescriptor> enums, List<FieldDescriptor> extensions)
      throws InvalidSchemaException {
    for (Descriptor message : messages) {
      checkMessage(message);
      checkScope(message.getNestedTypes(), message.getEnumTypes(), message.getExtensions());
    }
    Set<String> valueNames = new HashSet<>();
    for (EnumDescriptor type : enums) {
      require(
          type.isClosed() || type.getValues().getFirst().getNumber() == 0,
          type,
          "the first value must be 0 in proto3");
      Set<String> reservedNames = new HashSet<>(type.toProto().getReservedNameList());
      RangeSet<Integer> reserved = TreeRangeSet.create();
      type.toProto()
          .getReservedRangeList()
          .forEach(range -> reserved.add(Range.closed(range.getStart(), range.getEnd())));
      Set<Integer> numbers = new HashSet<>();
      for (EnumValueDescriptor value : type.getValues()) {
        require(
            !reserved.contains(value.getNumber()) && !reservedNames.contains(value.getName()),
            value,
            "the name or number is reserved");
        require(
            numbers.add(value.getNumber()) || type.getOptions().getAllowAlias(),
            value,
            "the number is already used");
        require(
            valueNames.add(value.getName()),
            value,
            "another enum in the same scope has a value of this name");
      }
      require(
          numbers.size() < type.getValues().size() || !type.getOptions().getAllowAlias(),
          type,
          "allow_alias is set, but no values share a number");
    }
    for (FieldDescriptor extension : extensions) {
      checkField(extension);
    }
  }

  private static void checkMessage(Descriptor message) throws InvalidSchemaException {
    Set<String> reservedNames = new HashSet<>(message.toProto().getReservedNameList());
    // The library's isReservedNumber searches linearly.
    RangeSet<Integer> reserved = TreeRangeSet.create(List.of(RESERVED_BY_PROTOBUF));
    message
        .toProto()
        .getReservedRangeList()
        .forEach(range -> reserved.add(Range.closedOpen(range.getStart(), range.getEnd())));
    for (var range : message.toProto().getExtensionRangeList()) {
      require(!isProto3(message.getFile()), message, "proto3 has no extension ranges");
      reserved.add(Range.closedOpen(range.getStart(), range.getEnd()));
    }
    for (FieldDescriptor field : message.getFields()) {
      checkField(field);
      require(
          !reserved.contains(field.getNumber()) && !reservedNames.contains(field.getName()),
          field,
          "the name or number is reserved");
    }
    for (OneofDescriptor oneof : message.getOneofs()) {
      require(oneof.getFieldCount() > 0, oneof, "a oneof must have a field");
    }
    if (message.getOptions().getMapEntry()) {
      List<String> fields =
          message.getFields().stream()
              .map(field ->
                  field.isRepeated() || field.isRequired()
                      ? ""
                      : field.getName() + field.getNumber())
              .toList();
      require(
          fields.equals(List.of("key1", "value2"))
              && message.getContainingType() != null
              && message.getNestedTypes().isEmpty(),
          message,
          "this is not a valid map entry");
      require(
          MAP_KEYS.contains(message.getFields().getFirst().getJavaType()),
          message,
          "a map's key must be an integer, bool or string");
    }
  }

  private static void checkField(FieldDescriptor field) throws InvalidSchemaException {
    require(field.getType() != FieldDescriptor.Type.GROUP, field, "groups are not supported");
    require(field.getNumber() <= MAX_FIELD_NUMBER, field, "the number exceeds " + MAX_FIELD_NUMBER);
    require(
        !isProto3(field.getFile()) || !(field.hasDefaultValue() || field.isRequired()),
        field,
        "proto3 has no defaults or required fields");
    require(
        field.getContainingOneof() == null || !(field.isRepeated() || field.isRequired()),
        field,
        "a oneof cannot have repeated, required or map fields");
    if (field.getType() == FieldDescriptor.Type.MESSAGE
        && field.getMessageType().getOptions().getMapEntry()) {
      String expected =
          field.getContainingType().getFullName() + "." + ProtobufParser.entryName(field.getName());
      require(
          field.isRepeated()
              && !field.isExtension()
              && field.getMessageType().getFullName().equals(expected),
          field,
          "the type is the entry of another map");
    }
  }

  private static void require(boolean condition, GenericDescriptor declaration, String problem)
      throws InvalidSchemaException {
    if (!condition) {
      throw new InvalidSchemaException(declaration.getFullName() + ": " + problem);
    }
  }
}
