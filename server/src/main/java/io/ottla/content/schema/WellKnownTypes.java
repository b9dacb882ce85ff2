package io.ottla.content.schema;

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
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

  private WellKnownTypes() {}

  /** Returns the default instance of a type that the library converts, or null for other types. */
  static @Nullable Message prototype(Descriptor type) {
    return PROTOTYPES.get(type);
  }

  static boolean isWrapper(Descriptor type) {
    return type.getFile().equals(WrappersProto.getDescriptor());
  }

  /** Returns whether an {@code Any} has contents of this type in its JSON field {@code value}. */
  static boolean hasSpecialForm(Descriptor type) {
    return PROTOTYPES.containsKey(type) || isWrapper(type) || type.equals(Any.getDescriptor());
  }
}
