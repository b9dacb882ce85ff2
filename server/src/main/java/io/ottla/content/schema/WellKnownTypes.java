package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Any;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.FieldMask;
import com.google.protobuf.ListValue;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.Timestamp;
import com.google.protobuf.Value;
import com.google.protobuf.WrappersProto;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The Protobuf messages whose JSON form is not an object with their fields. */
final class WellKnownTypes {
  private static final Map<Descriptor, Message> PROTOTYPES =
      Stream.<Message>of(
              Duration.getDefaultInstance(),
              FieldMask.getDefaultInstance(),
              ListValue.getDefaultInstance(),
              Struct.getDefaultInstance(),
              Timestamp.getDefaultInstance(),
              Value.getDefaultInstance())
          .collect(
              Collectors.toUnmodifiableMap(Message::getDescriptorForType, prototype -> prototype));

  private static final Pattern DURATION = Pattern.compile("-?\\d+(\\.\\d{1,9})?s");

  private WellKnownTypes() {}

  /** Returns the default instance of a type that the library converts, or null for other types. */
  static @Nullable Message prototype(Descriptor type) {
    return PROTOTYPES.get(type);
  }

  /**
   * Returns false for JSON that the library's parser would store as another value. It turns
   * February 30 into March 2, cuts off a tenth digit, and replaces an unpaired surrogate.
   */
  static boolean isParsedExactly(Message prototype, JsonNode value) {
    return switch (prototype) {
      case Timestamp _ -> value.isString() && isTime(value.stringValue());
      case Duration _ -> value.isString() && DURATION.matcher(value.stringValue()).matches();
      case FieldMask _ -> value.isString() && fitsValue(value);
      default -> fitsValue(value);
    };
  }

  private static boolean isTime(String text) {
    try {
      var _ = OffsetDateTime.parse(text);
      return true;
    } catch (DateTimeParseException e) {
      return false;
    }
  }

  private static boolean fitsValue(JsonNode node) {
    if (node.isString()) {
      return UTF_8.newEncoder().canEncode(node.stringValue());
    }
    return node.isNumber()
        ? Double.isFinite(node.decimalValue().doubleValue())
        : node.values().stream().allMatch(WellKnownTypes::fitsValue);
  }

  static boolean isWrapper(Descriptor type) {
    return type.getFile().equals(WrappersProto.getDescriptor());
  }

  /** Returns whether an {@code Any} has contents of this type in its JSON field {@code value}. */
  static boolean hasSpecialForm(Descriptor type) {
    return PROTOTYPES.containsKey(type) || isWrapper(type) || type.equals(Any.getDescriptor());
  }
}
