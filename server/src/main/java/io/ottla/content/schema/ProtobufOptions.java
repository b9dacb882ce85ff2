package io.ottla.content.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos;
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
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts the options of one Protobuf file between their source form and their descriptor form.
 * Immutable.
 */
final class ProtobufOptions {
  /** Skips custom options, which do not affect the encoding of messages. */
  static final ProtobufOptions STANDARD_ONLY =
      new ProtobufOptions(ExtensionRegistry.getEmptyRegistry(), null);

  /** Each instance of a message costs time and memory for all its fields, even if it is empty. */
  private static final int MAX_FIELDS = 100;

  private final ExtensionRegistry extensions;
  private final @Nullable String packageName;

  private ProtobufOptions(ExtensionRegistry extensions, @Nullable String packageName) {
    this.extensions = extensions;
    this.packageName = packageName;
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
    declared.removeIf(
        field -> !field.getContainingType().getFile().equals(DescriptorProtos.getDescriptor()));
    checkSizes(declared);
    ExtensionRegistry registry = ExtensionRegistry.newInstance();
    for (FieldDescriptor field : declared) {
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        registry.add(field, DynamicMessage.getDefaultInstance(field.getMessageType()));
      } else {
        registry.add(field);
      }
    }
    return new ProtobufOptions(registry, root.getPackage());
  }

  private static void collectExtensions(List<Descriptor> types, List<FieldDescriptor> extensions) {
    for (Descriptor type : types) {
      extensions.addAll(type.getExtensions());
      collectExtensions(type.getNestedTypes(), extensions);
    }
  }

  private static void checkSizes(List<FieldDescriptor> options) throws InvalidSchemaException {
    Deque<FieldDescriptor> pending = new ArrayDeque<>(options);
    Set<Descriptor> visited = new HashSet<>();
    while (!pending.isEmpty()) {
      FieldDescriptor field = pending.remove();
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
          && visited.add(field.getMessageType())) {
        if (field.getMessageType().getFields().size() > MAX_FIELDS) {
          throw new InvalidSchemaException(
              "the option " + field.getFullName() + " has more than " + MAX_FIELDS + " fields");
        }
        pending.addAll(field.getMessageType().getFields());
      }
    }
  }

  /** Sets options in the builder, which is requested only if there are any. */
  void interpret(List<OptionElement> options, Supplier<Message.Builder> target)
      throws InvalidSchemaException {
    // Concatenation merges options such as (a).b and (a).c. Custom ones become unknown fields, as
    // in a submitted descriptor.
    ByteString encoded = ByteString.EMPTY;
    try {
      for (OptionElement option : options) {
        if (packageName != null || !option.isParenthesized()) {
          Message.Builder single = DynamicMessage.newBuilder(target.get().getDescriptorForType());
          TextFormat.merge(toTextFormat(option, 0), extensions, single);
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
        .forEach(
            (field, value) -> {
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
      case ENUM -> ((EnumValueDescriptor) value).getName();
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

  private String toTextFormat(OptionElement option, int depth) {
    if (depth > SchemaSource.MAX_DEPTH) {
      throw new LimitExceededException(
          "an option is nested more than " + SchemaSource.MAX_DEPTH + " levels deep");
    }
    String name =
        option.isParenthesized() ? "[" + resolve(option.getName()) + "]" : option.getName();
    return switch (option.getKind()) {
      case BOOLEAN, NUMBER, ENUM -> name + ": " + option.getValue();
      default -> name + ": " + valueToTextFormat(option.getValue(), depth + 1);
    };
  }

  private String valueToTextFormat(Object value, int depth) {
    return switch (value) {
      case OptionElement nested -> "{" + toTextFormat(nested, depth) + "}";
      case OptionElement.OptionPrimitive primitive -> primitive.getValue().toString();
      case List<?> items ->
          items.stream()
              .map(item -> valueToTextFormat(item, depth + 1))
              .collect(Collectors.joining(", ", "[", "]"));
      case Map<?, ?> fields ->
          fields.entrySet().stream()
              .map(field -> field.getKey() + ": " + valueToTextFormat(field.getValue(), depth + 1))
              .collect(Collectors.joining(" ", "{", "}"));
      default -> quote(value.toString());
    };
  }

  /** Searches the file's package and then each enclosing package. */
  private String resolve(String name) {
    String scope = packageName == null || name.startsWith(".") ? "" : packageName;
    while (true) {
      String candidate = scope.isEmpty() ? name.replaceFirst("^\\.", "") : scope + "." + name;
      if (extensions.findImmutableExtensionByName(candidate) != null) {
        return candidate;
      }
      if (scope.isEmpty()) {
        throw new IllegalArgumentException(
            "the option (" + name + ") is not declared in the schema or its imports");
      }
      scope = scope.substring(0, Math.max(0, scope.lastIndexOf('.')));
    }
  }
}
