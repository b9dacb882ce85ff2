package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumConstantElement;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.ExtensionsElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import com.squareup.wire.schema.internal.parser.ReservedElement;
import com.squareup.wire.schema.internal.parser.RpcElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kotlin.ranges.IntRange;

/**
 * Converts a .proto file to a descriptor whose names are not yet resolved. Wire parses the text.
 * Its own conversion is not used, because that loses reserved numbers and JSON names, and orders
 * nested types differently from protoc, which would change the message indexes.
 */
final class ProtobufParser {
  private static final String MAP_PREFIX = "map<";
  private static final Comparator<Location> SOURCE_ORDER =
      Comparator.comparingInt(Location::getLine).thenComparingInt(Location::getColumn);
  private static final Map<String, FieldDescriptorProto.Type> SCALARS =
      EnumSet.complementOf(
              EnumSet.of(
                  FieldDescriptor.Type.MESSAGE,
                  FieldDescriptor.Type.ENUM,
                  FieldDescriptor.Type.GROUP))
          .stream()
          .collect(
              Collectors.toUnmodifiableMap(
                  type -> type.name().toLowerCase(Locale.ROOT), FieldDescriptor.Type::toProto));

  private final ProtobufOptions options;
  private final boolean isProto3;

  /** The package or message whose declarations are being converted. */
  private String scope = "";

  private ProtobufParser(ProtobufOptions options, boolean isProto3) {
    this.options = options;
    this.isProto3 = isProto3;
  }

  static FileDescriptorProto.Builder parse(String text, ProtobufOptions options)
      throws InvalidSchemaException {
    ProtoFileElement file =
        ProtoParser.Companion.parse(Location.get("schema"), ProtobufText.prepare(text));
    return new ProtobufParser(options, file.getSyntax() == Syntax.PROTO_3).toFile(file);
  }

  /** Removes each underscore and capitalizes the next letter, as protoc does for JSON names. */
  static String camelCase(String name) {
    var result = new StringBuilder();
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (c != '_') {
        result.append(i > 0 && name.charAt(i - 1) == '_' ? Character.toUpperCase(c) : c);
      }
    }
    return result.toString();
  }

  static String entryName(String mapField) {
    return camelCase("_" + mapField) + "Entry";
  }

  private FileDescriptorProto.Builder toFile(ProtoFileElement element)
      throws InvalidSchemaException {
    var file = FileDescriptorProto.newBuilder();
    if (isProto3) {
      file.setSyntax("proto3");
    }
    if (element.getPackageName() != null) {
      file.setPackage(element.getPackageName());
      scope = element.getPackageName();
    }
    Stream.concat(element.getImports().stream(), element.getWeakImports().stream())
        .map(ProtobufText::toText)
        .forEach(file::addDependency);
    for (String path : element.getPublicImports()) {
      file.addPublicDependency(file.getDependencyCount()).addDependency(ProtobufText.toText(path));
    }
    for (TypeElement type : element.getTypes()) {
      if (type instanceof MessageElement message) {
        file.addMessageType(toMessage(message));
      } else {
        file.addEnumType(toEnum((EnumElement) type));
      }
    }
    for (ServiceElement service : element.getServices()) {
      file.addService(toService(service));
    }
    setOptions(element.getOptions(), file::getOptionsBuilder);
    return file.addAllExtension(toExtensions(element.getExtendDeclarations()));
  }

  private DescriptorProto toMessage(MessageElement element) throws InvalidSchemaException {
    // Each level of nesting copies the scope, before the linker can check the length of a name.
    if (scope.length() > ProtobufLinker.MAX_NAME_CHARS) {
      throw new InvalidSchemaException(
          "a name exceeds " + ProtobufLinker.MAX_NAME_CHARS + " characters: " + scope);
    }
    var message = DescriptorProto.newBuilder().setName(element.getName());
    setOptions(element.getOptions(), message::getOptionsBuilder);
    String outerScope = scope;
    scope = outerScope.isEmpty() ? element.getName() : outerScope + "." + element.getName();
    Map<Location, DescriptorProto> nested = new TreeMap<>(SOURCE_ORDER);
    for (TypeElement type : element.getNestedTypes()) {
      if (type instanceof MessageElement inner) {
        nested.put(inner.getLocation(), toMessage(inner));
      } else {
        message.addEnumType(toEnum((EnumElement) type));
      }
    }
    element.getFields().stream()
        .filter(field -> field.getType().startsWith(MAP_PREFIX))
        .forEach(field -> nested.put(field.getLocation(), toMapEntry(field)));
    addFields(element, message);
    for (Object value : reservedValues(element.getReserveds())) {
      if (value instanceof String name) {
        message.addReservedName(name);
      } else {
        message
            .addReservedRangeBuilder()
            .setStart(range(value).getFirst())
            .setEnd(range(value).getLast() + 1);
      }
    }
    for (ExtensionsElement extensions : element.getExtensions()) {
      for (Object value : extensions.getValues()) {
        message
            .addExtensionRangeBuilder()
            .setStart(range(value).getFirst())
            .setEnd(range(value).getLast() + 1);
      }
    }
    message
        .addAllNestedType(nested.values())
        .addAllExtension(toExtensions(element.getExtendDeclarations()));
    scope = outerScope;
    return message.build();
  }

  private void setOptions(List<OptionElement> elements, Supplier<Message.Builder> target)
      throws InvalidSchemaException {
    options.interpret(elements, scope, target);
  }

  private void addFields(MessageElement element, DescriptorProto.Builder message)
      throws InvalidSchemaException {
    if (!element.getGroups().isEmpty()
        || element.getOneOfs().stream().anyMatch(oneof -> !oneof.getGroups().isEmpty())) {
      throw new InvalidSchemaException(element.getName() + ": groups are not supported");
    }
    Map<Location, FieldDescriptorProto> fields = new TreeMap<>(SOURCE_ORDER);
    for (OneOfElement oneof : element.getOneOfs()) {
      for (FieldElement field : oneof.getFields()) {
        fields.put(
            field.getLocation(), toField(field).setOneofIndex(message.getOneofDeclCount()).build());
      }
      setOptions(
          oneof.getOptions(),
          message.addOneofDeclBuilder().setName(oneof.getName())::getOptionsBuilder);
    }
    for (FieldElement declared : element.getFields()) {
      FieldDescriptorProto.Builder field = toField(declared);
      if (field.getProto3Optional()) {
        // Descriptors represent an optional field of proto3 as a oneof, after all declared ones.
        field.setOneofIndex(message.getOneofDeclCount());
        message.addOneofDeclBuilder().setName("_" + field.getName());
      }
      fields.put(declared.getLocation(), field.build());
    }
    message.addAllField(fields.values());
  }

  private FieldDescriptorProto.Builder toField(FieldElement element) throws InvalidSchemaException {
    boolean isMap = element.getType().startsWith(MAP_PREFIX);
    var field =
        newField(
            element.getName(),
            element.getTag(),
            isMap ? entryName(element.getName()) : element.getType());
    if (isMap || element.getLabel() == Field.Label.REPEATED) {
      field.setLabel(Label.LABEL_REPEATED);
    } else if (element.getLabel() == Field.Label.REQUIRED) {
      field.setLabel(Label.LABEL_REQUIRED);
    } else if (element.getLabel() == Field.Label.OPTIONAL && isProto3) {
      field.setProto3Optional(true);
    }
    String defaultValue = element.getDefaultValue();
    if (defaultValue != null) {
      field.setDefaultValue(toDefault(field, defaultValue));
    }
    if (element.getJsonName() != null) {
      field.setJsonName(ProtobufText.toText(element.getJsonName()));
    }
    setOptions(element.getOptions(), field::getOptionsBuilder);
    return field;
  }

  private static String toDefault(FieldDescriptorProto.Builder field, String written)
      throws InvalidSchemaException {
    boolean isBytes = field.getType() == FieldDescriptorProto.Type.TYPE_BYTES;
    String value = written.replace(ProtobufText.STRING_DEFAULT_PREFIX, "");
    if (value.equals(written)
        && (isBytes || field.getType() == FieldDescriptorProto.Type.TYPE_STRING)) {
      throw new InvalidSchemaException(field.getName() + ": the default must be a string");
    }
    return isBytes
        ? TextFormat.escapeBytes(value.getBytes(ISO_8859_1))
        : ProtobufText.toText(value);
  }

  private static FieldDescriptorProto.Builder newField(String name, int number, String type) {
    var field =
        FieldDescriptorProto.newBuilder()
            .setName(name)
            .setNumber(number)
            .setLabel(Label.LABEL_OPTIONAL);
    return SCALARS.containsKey(type)
        ? field.setType(SCALARS.get(type))
        : field.setTypeName(ProtobufText.typeName(type));
  }

  private static DescriptorProto toMapEntry(FieldElement field) {
    String[] types =
        field.getType().substring(MAP_PREFIX.length(), field.getType().length() - 1).split(", ", 2);
    var entry = DescriptorProto.newBuilder().setName(entryName(field.getName()));
    entry.getOptionsBuilder().setMapEntry(true);
    return entry
        .addField(newField("key", 1, types[0]))
        .addField(newField("value", 2, types[1]))
        .build();
  }

  private List<FieldDescriptorProto> toExtensions(List<ExtendElement> blocks)
      throws InvalidSchemaException {
    List<FieldDescriptorProto> extensions = new ArrayList<>();
    for (ExtendElement block : blocks) {
      for (FieldElement field : block.getFields()) {
        extensions.add(toField(field).setExtendee(block.getName()).build());
      }
    }
    return extensions;
  }

  private EnumDescriptorProto toEnum(EnumElement element) throws InvalidSchemaException {
    var type = EnumDescriptorProto.newBuilder().setName(element.getName());
    for (EnumConstantElement constant : element.getConstants()) {
      var value = type.addValueBuilder().setName(constant.getName()).setNumber(constant.getTag());
      setOptions(constant.getOptions(), value::getOptionsBuilder);
    }
    for (Object value : reservedValues(element.getReserveds())) {
      if (value instanceof String name) {
        type.addReservedName(name);
      } else {
        // Wire reads "max" as the largest field number, even in an enum.
        int last = range(value).getLast();
        type.addReservedRangeBuilder()
            .setStart(range(value).getFirst())
            .setEnd(last == ProtobufRules.MAX_FIELD_NUMBER ? Integer.MAX_VALUE : last);
      }
    }
    setOptions(element.getOptions(), type::getOptionsBuilder);
    return type.build();
  }

  private ServiceDescriptorProto toService(ServiceElement element) throws InvalidSchemaException {
    var service = ServiceDescriptorProto.newBuilder().setName(element.getName());
    for (RpcElement rpc : element.getRpcs()) {
      var method =
          service
              .addMethodBuilder()
              .setName(rpc.getName())
              .setInputType(ProtobufText.typeName(rpc.getRequestType()))
              .setOutputType(ProtobufText.typeName(rpc.getResponseType()))
              .setClientStreaming(rpc.getRequestStreaming())
              .setServerStreaming(rpc.getResponseStreaming());
      setOptions(rpc.getOptions(), method::getOptionsBuilder);
    }
    setOptions(element.getOptions(), service::getOptionsBuilder);
    return service.build();
  }

  private static List<Object> reservedValues(List<ReservedElement> statements) {
    return statements.stream().flatMap(statement -> statement.getValues().stream()).toList();
  }

  private static IntRange range(Object numberOrRange) {
    return numberOrRange instanceof Integer number
        ? new IntRange(number, number)
        : (IntRange) numberOrRange;
  }
}
