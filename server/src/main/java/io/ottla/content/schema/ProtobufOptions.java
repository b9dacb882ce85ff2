package io.ottla.content.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.squareup.wire.schema.internal.parser.OptionElement;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts the options of one Protobuf file between their source form and their descriptor form. A
 * custom option that is not declared stays uninterpreted, because other registries accept it, and
 * it does not affect the encoding. Immutable.
 */
final class ProtobufOptions {
  /** Skips custom options, which do not affect the encoding of messages. */
  static final ProtobufOptions STANDARD_ONLY =
      new ProtobufOptions(ExtensionRegistry.getEmptyRegistry(), /* readsCustomOptions= */ false);

  /** Each instance of a message costs time and memory for all its fields, even if it is empty. */
  private static final int MAX_FIELDS = 100;

  /** The name of an extension within a value, in the layout of {@link ProtobufText}. */
  private static final Pattern EXTENSION_NAME = Pattern.compile("\\[ ?([\\w.]++) ](?= [:{<])");

  private final ExtensionRegistry extensions;
  private final boolean readsCustomOptions;

  private ProtobufOptions(ExtensionRegistry extensions, boolean readsCustomOptions) {
    this.extensions = extensions;
    this.readsCustomOptions = readsCustomOptions;
  }

  /** Returns an instance that knows the custom options of a file and its imports. */
  static ProtobufOptions visibleIn(FileDescriptor root) throws InvalidSchemaException {
    List<FileDescriptor> files = new ArrayList<>(List.of(root));
    List<FieldDescriptor> declared = new ArrayList<>();
    for (int i = 0; i < files.size(); i++) {
      FileDescriptor file = files.get(i);
      files.addAll(
          file.getDependencies().stream().filter(imported -> !files.contains(imported)).toList());
      declared.addAll(file.getExtensions());
      collectExtensions(file.getMessageTypes(), declared);
    }

    ExtensionRegistry registry = ExtensionRegistry.newInstance();
    for (FieldDescriptor field : usableInOptions(declared)) {
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        registry.add(field, DynamicMessage.getDefaultInstance(field.getMessageType()));
      } else {
        registry.add(field);
      }
    }
    return new ProtobufOptions(registry, /* readsCustomOptions= */ true);
  }

  private static void collectExtensions(List<Descriptor> types, List<FieldDescriptor> extensions) {
    for (Descriptor type : types) {
      extensions.addAll(type.getExtensions());
      collectExtensions(type.getNestedTypes(), extensions);
    }
  }

  /**
   * Returns the custom options, and the extensions of the messages that their values consist of.
   */
  private static List<FieldDescriptor> usableInOptions(List<FieldDescriptor> declared)
      throws InvalidSchemaException {
    Map<Descriptor, List<FieldDescriptor>> byTarget =
        declared.stream().collect(Collectors.groupingBy(FieldDescriptor::getContainingType));
    Set<Descriptor> visited = new HashSet<>();
    Deque<FieldDescriptor> pending = new ArrayDeque<>();
    declared.stream()
        .filter(
            field -> field.getContainingType().getFile().equals(DescriptorProtos.getDescriptor()))
        .forEach(pending::add);
    Set<FieldDescriptor> usable = new LinkedHashSet<>();
    while (!pending.isEmpty()) {
      FieldDescriptor field = pending.remove();
      if (field.isExtension()) {
        usable.add(field);
      }
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
          && visited.add(field.getMessageType())) {
        if (field.getMessageType().getFields().size() > MAX_FIELDS) {
          throw new InvalidSchemaException(
              "the option " + field.getFullName() + " has more than " + MAX_FIELDS + " fields");
        }
        pending.addAll(field.getMessageType().getFields());
        pending.addAll(byTarget.getOrDefault(field.getMessageType(), List.of()));
      }
    }
    return List.copyOf(usable);
  }

  /**
   * Sets options in the builder, which is requested only if there are any.
   *
   * @param scope the package or message in which names are resolved
   */
  void interpret(List<OptionElement> options, String scope, Supplier<Message.Builder> target)
      throws InvalidSchemaException {
    // Concatenation merges options such as (a).b and (a).c. Custom ones become unknown fields, as
    // in a submitted descriptor.
    ByteString encoded = ByteString.EMPTY;
    try {
      // Uninterpreted options keep their order, which must not depend on the file's.
      for (OptionElement option :
          options.stream().sorted(Comparator.comparing(OptionElement::getName)).toList()) {
        if (readsCustomOptions || !option.isParenthesized()) {
          Message.Builder single = DynamicMessage.newBuilder(target.get().getDescriptorForType());
          checkBoolean(option, single.getDescriptorForType());
          List<OptionElement> path = pathOf(option);
          if (path.stream()
              .allMatch(
                  part -> !part.isParenthesized() || resolve(part.getName(), scope).isPresent())) {
            TextFormat.merge(toTextFormat(path, scope), extensions, single);
          } else {
            single.addRepeatedField(
                single.getDescriptorForType().findFieldByName("uninterpreted_option"),
                uninterpreted(path));
          }
          encoded = encoded.concat(single.buildPartial().toByteString());
        }
      }
      if (!encoded.isEmpty()) {
        target.get().mergeFrom(encoded);
      }
    } catch (IOException e) {
      throw new InvalidSchemaException("an option is invalid: " + e.getMessage(), e);
    }
  }

  /** Returns {@code name = value} for each declared option, in the order of their numbers. */
  List<String> print(Message options) {
    List<String> assignments = new ArrayList<>();
    try {
      Message parsed =
          DynamicMessage.parseFrom(
              options.getDescriptorForType(), options.toByteString(), extensions);
      printFields(parsed, "(%s)", " = ", assignments::add);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException(e);
    }
    return assignments;
  }

  private static void printFields(
      Message message, String extensionFormat, String separator, Consumer<String> out) {
    message
        .getAllFields()
        .forEach((field, value) -> {
          String name =
              field.isExtension()
                  ? extensionFormat.formatted(field.getFullName())
                  : field.getName();
          List<?> items = value instanceof List<?> list ? list : List.of(value);
          Stream<String> literals = items.stream().map(item -> literal(field, item));
          (field.isMapField() ? literals.sorted() : literals)
              .forEach(literal -> out.accept(name + separator + literal));
        });
  }

  /** Returns a value as in a .proto file. The output of {@link TextFormat} is not stable. */
  static String literal(FieldDescriptor field, Object value) {
    return switch (field.getType()) {
      case MESSAGE, GROUP -> {
        var fields = new StringJoiner(", ", "{", "}");
        printFields(
            (Message) value,
            "[%s]",
            ": ",
            text -> ProtobufPrinter.checkLength(fields.add(text).length()));
        yield fields.toString();
      }
      case STRING -> quote((String) value);
      case BYTES -> '"' + TextFormat.escapeBytes((ByteString) value) + '"';
      case ENUM -> {
        var constant = (EnumValueDescriptor) value;
        boolean isDeclared = constant.getIndex() >= 0;
        yield isDeclared ? constant.getName() : Integer.toString(constant.getNumber());
      }
      case UINT32, FIXED32 -> Integer.toUnsignedString((Integer) value);
      case UINT64, FIXED64 -> Long.toUnsignedString((Long) value);
      case FLOAT, DOUBLE -> value.toString().replace("Infinity", "inf").replace("NaN", "nan");
      default -> value.toString();
    };
  }

  static String quote(String text) {
    var quoted = new StringBuilder("\"");
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c == '"' || c == '\\') {
        quoted.append(TextFormat.escapeBytes(new byte[] {(byte) c}));
      } else {
        quoted.append(c);
      }
    }
    return quoted.append('"').toString();
  }

  /** {@link TextFormat} would also accept a number. */
  private static void checkBoolean(OptionElement option, Descriptor options)
      throws InvalidSchemaException {
    FieldDescriptor field =
        option.isParenthesized() ? null : options.findFieldByName(option.getName());
    if (field != null
        && field.getType() == FieldDescriptor.Type.BOOL
        && option.getKind() != OptionElement.Kind.BOOLEAN) {
      throw new InvalidSchemaException("the option " + option.getName() + " must be true or false");
    }
  }

  /**
   * Returns the parts of an option's name, such as {@code (a)} and {@code b}. The last has the
   * value.
   */
  private static List<OptionElement> pathOf(OptionElement option) {
    List<OptionElement> path = new ArrayList<>(List.of(option));
    while (path.getLast().getValue() instanceof OptionElement nested) {
      if (path.size() == SchemaSource.MAX_DEPTH) {
        throw new LimitExceededException(
            "an option is nested more than " + SchemaSource.MAX_DEPTH + " levels deep");
      }
      path.add(nested);
    }
    return path;
  }

  private static UninterpretedOption uninterpreted(List<OptionElement> path) {
    var option = UninterpretedOption.newBuilder().setAggregateValue(valueOf(path.getLast()));
    path.forEach(part ->
        option.addNameBuilder().setNamePart(part.getName()).setIsExtension(part.isParenthesized()));
    return option.build();
  }

  private String toTextFormat(List<OptionElement> path, String scope) {
    var names = new StringJoiner(": {");
    for (OptionElement part : path) {
      names.add(part.isParenthesized() ? qualified(part.getName(), scope) : part.getName());
    }
    String value =
        EXTENSION_NAME
            .matcher(valueOf(path.getLast()))
            .replaceAll(name -> qualified(name.group(1), scope));
    return names + ": " + value + "}".repeat(path.size() - 1);
  }

  private static String valueOf(OptionElement option) {
    String value = option.getValue().toString();
    if (option.getKind() != OptionElement.Kind.STRING) {
      return value;
    }
    return value.startsWith(ProtobufText.AGGREGATE_PREFIX)
        ? value.substring(1)
        : ProtobufText.quote(value);
  }

  private String qualified(String extension, String scope) {
    return "[" + resolve(extension, scope).orElse(extension) + "]";
  }

  /** Returns the full name of an extension. Searches the scope, and then each enclosing one. */
  private Optional<String> resolve(String name, String innermostScope) {
    String scope = name.startsWith(".") ? "" : innermostScope;
    while (true) {
      String candidate = scope.isEmpty() ? name.replaceFirst("^\\.", "") : scope + "." + name;
      if (extensions.findImmutableExtensionByName(candidate) != null) {
        return Optional.of(candidate);
      }
      if (scope.isEmpty()) {
        return Optional.empty();
      }
      scope = scope.substring(0, Math.max(0, scope.lastIndexOf('.')));
    }
  }
}
