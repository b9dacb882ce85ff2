package io.ottla.content.schema;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Builds the descriptors of one Protobuf schema and its imports. protobuf-java resolves the names
 * and checks most rules; this class adds the limits, and the rules that it leaves to protoc. Not
 * thread-safe.
 */
final class ProtobufLinker {
  static final int MAX_NAME_CHARS = 255;

  /** The file name that Confluent's clients give a schema. */
  private static final String ROOT_NAME = "default";

  private static final int MAX_DECLARATIONS = 30_000;
  private static final int ELEMENTS_PER_DECLARATION = 3;
  private static final int DESCRIPTOR_CHARS_PER_ELEMENT = 8;

  private static final int MAX_NAME_PARTS = 32;
  private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]++={0,2}");
  private static final Pattern IDENTIFIER = Pattern.compile("[A-Za-z_]\\w*");

  /** Confluent's converter for Kafka Connect copies names such as {@code my-db} unchanged. */
  private static final Pattern PACKAGE_PART = Pattern.compile("[\\w-]+");

  private final Map<String, String> references;
  private final Budget budget = new Budget("the schema", MAX_DECLARATIONS, SchemaSource.MAX_DEPTH);
  private final Map<String, FileDescriptor> files = new HashMap<>();
  private final Set<String> started = new HashSet<>();
  private final Map<String, Descriptor> messages = new HashMap<>();
  private long descriptorChars;
  private FileDescriptorProto rootAsDeclared = FileDescriptorProto.getDefaultInstance();

  ProtobufLinker(Map<String, String> references) {
    this.references = references;
  }

  /** A .proto file with any declaration has a character that base64 lacks. */
  static boolean isDescriptor(String text) {
    return BASE64.matcher(text.strip()).matches();
  }

  /** Returns the schema's own file, with its types fully qualified and its options interpreted. */
  FileDescriptor linkRoot(String text) throws InvalidSchemaException {
    FileDescriptor draft = link(ROOT_NAME, text);
    if (!lacksConfluentMeta(draft, text)) {
      return complete(draft, text);
    }
    List<FileDescriptor> imports = new ArrayList<>(draft.getDependencies());
    imports.add(load(ProtobufBuiltIns.CONFLUENT_META));
    return complete(
        build(
            draft.toProto().toBuilder().addDependency(ProtobufBuiltIns.CONFLUENT_META).build(),
            imports),
        text + "\nimport '" + ProtobufBuiltIns.CONFLUENT_META + "';");
  }

  /** Confluent's converter for Kafka Connect uses the options of that file without importing it. */
  private boolean lacksConfluentMeta(FileDescriptor draft, String text)
      throws InvalidSchemaException {
    return !messages.containsKey("confluent.Meta")
        && !draft.getPackage().equals("confluent")
        && text.contains("confluent.")
        && ProtobufText.prepare(text).contains("(confluent.");
  }

  private FileDescriptor complete(FileDescriptor draft, String text) throws InvalidSchemaException {
    // Custom options can be interpreted only after their declarations are linked.
    FileDescriptorProto.Builder proto =
        isDescriptor(text)
            ? draft.toProto().toBuilder()
            : ProtobufParser.parse(text, ProtobufOptions.visibleIn(draft)).setName(ROOT_NAME);
    proto.getMessageTypeBuilderList().forEach(ProtobufLinker::renameMapEntries);
    draft
        .getMessageTypes()
        .forEach(type -> qualify(type, proto.getMessageTypeBuilder(type.getIndex())));
    draft
        .getExtensions()
        .forEach(field -> qualify(field, proto.getExtensionBuilder(field.getIndex())));
    for (ServiceDescriptor service : draft.getServices()) {
      for (MethodDescriptor method : service.getMethods()) {
        proto
            .getServiceBuilder(service.getIndex())
            .getMethodBuilder(method.getIndex())
            .setInputType("." + method.getInputType().getFullName())
            .setOutputType("." + method.getOutputType().getFullName());
      }
    }
    rootAsDeclared = proto.build();
    FileDescriptor file = checkAndSort(build(rootAsDeclared, draft.getDependencies()));
    index(file.getMessageTypes());
    return file;
  }

  /** Sorts fields by number. The normal form omits their order, so no value may depend on it. */
  private static FileDescriptor checkAndSort(FileDescriptor file) throws InvalidSchemaException {
    ProtobufRules.check(file);
    FileDescriptorProto.Builder sorted = file.toProto().toBuilder();
    sorted.getMessageTypeBuilderList().forEach(ProtobufLinker::sortFields);
    FileDescriptorProto proto = sorted.build();
    return proto.equals(file.toProto()) ? file : build(proto, file.getDependencies());
  }

  private static void sortFields(DescriptorProto.Builder message) {
    List<FieldDescriptorProto> fields = new ArrayList<>(message.getFieldList());
    fields.sort(Comparator.comparingInt(FieldDescriptorProto::getNumber));
    message.clearField().addAllField(fields);
    message.getNestedTypeBuilderList().forEach(ProtobufLinker::sortFields);
  }

  /**
   * Returns the result of {@link #linkRoot} with its fields in their original order. Other
   * libraries require the fields of a oneof to be consecutive.
   */
  FileDescriptorProto rootAsDeclared() {
    return rootAsDeclared;
  }

  /** Returns the messages of all files by full name. */
  Map<String, Descriptor> messages() {
    return messages;
  }

  long elements() {
    // Options and unknown fields in a descriptor need memory, but are not declarations.
    return Math.max(
        ELEMENTS_PER_DECLARATION * budget.steps(), descriptorChars / DESCRIPTOR_CHARS_PER_ELEMENT);
  }

  private FileDescriptor link(String name, String text) throws InvalidSchemaException {
    FileDescriptorProto.Builder builder =
        isDescriptor(text)
            ? decode(text)
            : ProtobufParser.parse(text, ProtobufOptions.STANDARD_ONLY);
    builder.getMessageTypeBuilderList().forEach(ProtobufLinker::renameMapEntries);
    FileDescriptorProto proto = builder.setName(name).clearSourceCodeInfo().build();
    checkNames(proto);
    List<FileDescriptor> imports = new ArrayList<>();
    for (String path : proto.getDependencyList()) {
      FileDescriptor imported = load(path);
      if (imports.contains(imported)) {
        throw new InvalidSchemaException(path + " is imported twice");
      }
      imports.add(imported);
    }
    return build(proto, imports);
  }

  /**
   * Confluent's Java client calls the entry of the map {@code tags} {@code tagsEntry}, where protoc
   * has {@code TagsEntry}.
   */
  private static void renameMapEntries(DescriptorProto.Builder message) {
    Map<String, DescriptorProto.Builder> entries = new HashMap<>();
    for (DescriptorProto.Builder nested : message.getNestedTypeBuilderList()) {
      renameMapEntries(nested);
      if (nested.getOptions().getMapEntry()) {
        entries.put(nested.getName(), nested);
      }
    }
    for (FieldDescriptorProto.Builder field : message.getFieldBuilderList()) {
      String written = field.getTypeName().substring(field.getTypeName().lastIndexOf('.') + 1);
      String expected = ProtobufParser.entryName(field.getName());
      if (entries.containsKey(written) && written.equalsIgnoreCase(expected)) {
        entries.get(written).setName(expected);
        field.setTypeName(expected);
      }
    }
  }

  private FileDescriptor load(String path) throws InvalidSchemaException {
    FileDescriptor file = files.get(path);
    if (file != null) {
      return file;
    }
    if (path.equals(ROOT_NAME) || !started.add(path)) {
      throw new InvalidSchemaException(path + " imports itself");
    }
    // Some clients register copies of the well-known types, whose JSON forms need the originals.
    file =
        references.containsKey(path) && !path.startsWith("google/protobuf/")
            ? null
            : ProtobufBuiltIns.descriptor(path);
    if (file == null) {
      String text =
          references.containsKey(path) ? references.get(path) : ProtobufBuiltIns.text(path);
      if (text == null) {
        throw new InvalidSchemaException(
            "the import " + path + " is not among the schema's references");
      }
      file = checkAndSort(link(path, text));
    } else {
      for (FileDescriptor dependency : file.getDependencies()) {
        load(dependency.getName());
      }
    }
    files.put(path, file);
    index(file.getMessageTypes());
    return file;
  }

  private FileDescriptorProto.Builder decode(String text) throws InvalidSchemaException {
    descriptorChars += text.length();
    try {
      return FileDescriptorProto.parseFrom(Base64.getDecoder().decode(text.strip())).toBuilder();
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new InvalidSchemaException(
          "the schema is neither a .proto file nor a valid descriptor in base64: " + e.getMessage(),
          e);
    }
  }

  private static FileDescriptor build(FileDescriptorProto proto, List<FileDescriptor> imports)
      throws InvalidSchemaException {
    try {
      return FileDescriptor.buildFrom(proto, imports.toArray(FileDescriptor[]::new));
    } catch (DescriptorValidationException e) {
      throw new InvalidSchemaException(e.getMessage(), e);
    }
  }

  private void index(List<Descriptor> types) throws InvalidSchemaException {
    for (Descriptor type : types) {
      if (messages.put(type.getFullName(), type) != null) {
        throw new InvalidSchemaException(type.getFullName() + " is declared in several files");
      }
      index(type.getNestedTypes());
    }
  }

  /** Runs before linking, which gives each declaration a copy of the names that enclose it. */
  private void checkNames(FileDescriptorProto file) throws InvalidSchemaException {
    if (!List.of("", "proto2", "proto3").contains(file.getSyntax())) {
      throw new InvalidSchemaException(
          "the syntax must be proto2 or proto3; editions are not supported");
    }
    String scope = "";
    if (!file.getPackage().isEmpty()) {
      for (String part : file.getPackage().split("\\.", -1)) {
        scope = declare(scope, part, PACKAGE_PART);
      }
    }
    checkNames(scope, file.getMessageTypeList(), file.getEnumTypeList(), file.getExtensionList());
    for (ServiceDescriptorProto service : file.getServiceList()) {
      String name = declare(scope, service.getName());
      for (var method : service.getMethodList()) {
        declare(name, method.getName());
      }
    }
  }

  private void checkNames(
      String scope,
      List<DescriptorProto> types,
      List<EnumDescriptorProto> enums,
      List<FieldDescriptorProto> extensions)
      throws InvalidSchemaException {
    for (DescriptorProto type : types) {

      String name = declare(scope, type.getName());
      for (var field : type.getFieldList()) {
        declare(name, field.getName());
      }
      for (var oneof : type.getOneofDeclList()) {
        declare(name, oneof.getName());
      }
      budget.charge((long) type.getReservedRangeCount() + type.getExtensionRangeCount());
      checkNames(name, type.getNestedTypeList(), type.getEnumTypeList(), type.getExtensionList());
    }
    for (EnumDescriptorProto type : enums) {
      String name = declare(scope, type.getName());
      budget.charge(type.getReservedRangeCount());
      for (var value : type.getValueList()) {
        declare(name, value.getName());
      }
    }
    for (FieldDescriptorProto extension : extensions) {
      declare(scope, extension.getName());
    }
  }

  private String declare(String scope, String name) throws InvalidSchemaException {
    return declare(scope, name, IDENTIFIER);
  }

  private String declare(String scope, String name, Pattern syntax) throws InvalidSchemaException {
    budget.charge(1);
    String fullName = scope.isEmpty() ? name : scope + "." + name;
    if (!syntax.matcher(name).matches()) {
      throw new InvalidSchemaException("\"" + name + "\" is not a valid name");
    }
    if (fullName.length() > MAX_NAME_CHARS
        || fullName.chars().filter(c -> c == '.').count() >= MAX_NAME_PARTS) {
      throw new InvalidSchemaException(
          "a name exceeds "
              + MAX_NAME_CHARS
              + " characters or "
              + MAX_NAME_PARTS
              + " parts: "
              + fullName);
    }
    return fullName;
  }

  private static void qualify(Descriptor type, DescriptorProto.Builder proto) {
    type.getFields().forEach(field -> qualify(field, proto.getFieldBuilder(field.getIndex())));
    type.getExtensions()
        .forEach(field -> qualify(field, proto.getExtensionBuilder(field.getIndex())));
    type.getNestedTypes()
        .forEach(nested -> qualify(nested, proto.getNestedTypeBuilder(nested.getIndex())));
  }

  private static void qualify(FieldDescriptor field, FieldDescriptorProto.Builder proto) {
    proto.setType(field.getType().toProto()).setJsonName(field.getJsonName());
    switch (field.getJavaType()) {
      case MESSAGE -> proto.setTypeName("." + field.getMessageType().getFullName());
      case ENUM -> proto.setTypeName("." + field.getEnumType().getFullName());
      default -> {}
    }
    if (field.isExtension()) {
      proto.setExtendee("." + field.getContainingType().getFullName());
    }
  }
}
