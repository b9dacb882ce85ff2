package io.ottla.content.schema;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Prints a descriptor as a .proto file, which is also the schema's normal form. Not thread-safe.
 *
 * <p><b>Invariant:</b> files with the same output have the same message indexes. So messages keep
 * their order, and a map field is printed at the position of its entry type. Imports, enums and
 * other fields are sorted, and type names are fully qualified.
 */
final class ProtobufPrinter {
  private static final int MAX_CHARS = 2 * SchemaSource.MAX_TOTAL_BYTES;

  private final StringBuilder out = new StringBuilder();
  private final ProtobufOptions options;
  private final boolean isProto3;
  private int depth;

  private ProtobufPrinter(ProtobufOptions options, boolean isProto3) {
    this.options = options;
    this.isProto3 = isProto3;
  }

  static String print(FileDescriptor file) throws InvalidSchemaException {
    var printer =
        new ProtobufPrinter(ProtobufOptions.visibleIn(file), ProtobufRules.isProto3(file));
    printer.printFile(file);
    return printer.out.toString();
  }

  static String typeName(FieldDescriptor field) {
    if (field.isMapField()) {
      return field.getMessageType().getFields().stream()
          .map(ProtobufPrinter::typeName)
          .collect(Collectors.joining(", ", "map<", ">"));
    }
    return switch (field.getJavaType()) {
      case MESSAGE -> "." + field.getMessageType().getFullName();
      case ENUM -> "." + field.getEnumType().getFullName();
      default -> field.getType().name().toLowerCase(Locale.ROOT);
    };
  }

  static void checkLength(int chars) {
    if (chars > MAX_CHARS) {
      throw new LimitExceededException(
          "the schema exceeds " + MAX_CHARS + " characters when its names are fully qualified");
    }
  }

  private void printFile(FileDescriptor file) {
    line(isProto3 ? "syntax = \"proto3\";" : "syntax = \"proto2\";");
    if (!file.getPackage().isEmpty()) {
      line("package " + file.getPackage() + ";");
    }
    for (FileDescriptor imported : sorted(file.getDependencies(), FileDescriptor::getName)) {
      String keywords =
          file.getPublicDependencies().contains(imported) ? "import public " : "import ";
      line(keywords + ProtobufOptions.quote(imported.getName()) + ";");
    }
    printOptions(file.toProto().getOptions());
    file.getMessageTypes().forEach(this::printMessage);
    printEnumsAndExtensions(file.getEnumTypes(), file.getExtensions());
    sorted(file.getServices(), ServiceDescriptor::getName).forEach(this::printService);
  }

  private void printMessage(Descriptor message) {
    DescriptorProto proto = message.toProto();
    open("message " + message.getName());
    printOptions(proto.getOptions());
    sorted(proto.getReservedRangeList(), DescriptorProto.ReservedRange::getStart)
        .forEach(range -> printRange("reserved", range.getStart(), range.getEnd() - 1));
    printReservedNames(proto.getReservedNameList());
    sorted(proto.getExtensionRangeList(), DescriptorProto.ExtensionRange::getStart)
        .forEach(range -> printRange("extensions", range.getStart(), range.getEnd() - 1));
    Map<Descriptor, List<FieldDescriptor>> mapFields =
        message.getFields().stream()
            .filter(FieldDescriptor::isMapField)
            .collect(Collectors.groupingBy(FieldDescriptor::getMessageType));
    for (FieldDescriptor field : sorted(message.getFields(), FieldDescriptor::getNumber)) {
      if (!field.isMapField() && field.getRealContainingOneof() == null) {
        printField(field);
      }
    }
    for (OneofDescriptor oneof : sorted(message.getRealOneofs(), OneofDescriptor::getName)) {
      open("oneof " + oneof.getName());
      printOptions(oneof.toProto().getOptions());
      sorted(oneof.getFields(), FieldDescriptor::getNumber).forEach(this::printField);
      close();
    }
    for (Descriptor nested : message.getNestedTypes()) {
      if (mapFields.containsKey(nested)) {
        mapFields.get(nested).forEach(this::printField);
      } else {
        printMessage(nested);
      }
    }
    printEnumsAndExtensions(message.getEnumTypes(), message.getExtensions());
    close();
  }

  private void printField(FieldDescriptor field) {
    List<String> settings = new ArrayList<>();
    if (field.hasDefaultValue()) {
      settings.add("default = " + ProtobufOptions.literal(field, field.getDefaultValue()));
    }
    if (!field.getJsonName().equals(ProtobufParser.camelCase(field.getName()))) {
      settings.add("json_name = " + ProtobufOptions.quote(field.getJsonName()));
    }
    settings.addAll(options.print(field.toProto().getOptions()));
    printNumbered(
        label(field) + typeName(field) + " " + field.getName(), field.getNumber(), settings);
  }

  private String label(FieldDescriptor field) {
    if (field.isMapField() || field.getRealContainingOneof() != null) {
      return "";
    } else if (field.isRepeated()) {
      return "repeated ";
    } else if (field.isRequired()) {
      return "required ";
    }
    return !isProto3 || field.toProto().getProto3Optional() ? "optional " : "";
  }

  private void printEnumsAndExtensions(
      List<EnumDescriptor> enums, List<FieldDescriptor> extensions) {
    for (EnumDescriptor type : sorted(enums, EnumDescriptor::getName)) {
      EnumDescriptorProto proto = type.toProto();
      open("enum " + type.getName());
      printOptions(proto.getOptions());
      sorted(proto.getReservedRangeList(), EnumDescriptorProto.EnumReservedRange::getStart)
          .forEach(range -> printRange("reserved", range.getStart(), range.getEnd()));
      printReservedNames(proto.getReservedNameList());
      // The order selects the default value, and the name of a number that has aliases.
      proto
          .getValueList()
          .forEach(value ->
              printNumbered(value.getName(), value.getNumber(), options.print(value.getOptions())));
      close();
    }
    for (FieldDescriptor extension : sorted(extensions, FieldDescriptor::getName)) {
      open("extend ." + extension.getContainingType().getFullName());
      printField(extension);
      close();
    }
  }

  private void printService(ServiceDescriptor service) {
    open("service " + service.getName());
    printOptions(service.toProto().getOptions());
    for (MethodDescriptor method : sorted(service.getMethods(), MethodDescriptor::getName)) {
      String request =
          (method.isClientStreaming() ? "stream ." : ".") + method.getInputType().getFullName();
      String response =
          (method.isServerStreaming() ? "stream ." : ".") + method.getOutputType().getFullName();
      open("rpc " + method.getName() + "(" + request + ") returns (" + response + ")");
      printOptions(method.toProto().getOptions());
      close();
    }
    close();
  }

  private void printNumbered(String declaration, int number, List<String> settings) {
    line(
        declaration
            + " = "
            + number
            + (settings.isEmpty() ? ";" : " [" + String.join(", ", settings) + "];"));
  }

  private void printRange(String keyword, int first, int last) {
    line(keyword + " " + first + (first == last ? ";" : " to " + last + ";"));
  }

  private void printReservedNames(List<String> names) {
    names.stream().sorted().forEach(name -> line("reserved " + ProtobufOptions.quote(name) + ";"));
  }

  private void printOptions(Message message) {
    options.print(message).forEach(option -> line("option " + option + ";"));
  }

  private void open(String declaration) {
    if (depth == 0) {
      line("");
    }
    line(declaration + " {");
    depth++;
  }

  private void close() {
    depth--;
    line("}");
  }

  private void line(String text) {
    checkLength(out.length() + text.length());
    out.repeat("  ", depth).append(text).append('\n');
  }

  private static <T, K extends Comparable<K>> List<T> sorted(List<T> items, Function<T, K> key) {
    return items.stream().sorted(Comparator.comparing(key)).toList();
  }
}
