package io.ottla.content.schema;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Compares two Protobuf files. Each instance makes one comparison.
 *
 * <p><b>Invariant:</b> if they are compatible, the reader parses each of the writer's messages, and
 * each field that both declare keeps its value. So of the type changes in "Updating A Message Type"
 * in the Protobuf language guide, only those that cannot truncate a value are allowed. Messages are
 * matched by their full names, and fields by their numbers.
 */
final class ProtobufCompatibility {
  private final Map<String, Descriptor> readerMessages;
  private final Budget budget;
  private final Set<Descriptor> visited = new HashSet<>();
  private final Deque<Descriptor> pending = new ArrayDeque<>();
  private final List<String> problems = new ArrayList<>();

  ProtobufCompatibility(Map<String, Descriptor> readerMessages, Budget budget) {
    this.readerMessages = readerMessages;
    this.budget = budget;
  }

  List<String> check(FileDescriptor writerFile) {
    pending.addAll(writerFile.getMessageTypes());
    while (!pending.isEmpty()) {
      Descriptor writer = pending.remove();
      if (visited.add(writer)) {
        Descriptor reader = readerMessages.get(writer.getFullName());
        if (reader == null) {
          report(writer.getFullName(), "the reader lacks this message");
        } else {
          compareMessage(reader, writer);
          writer.getNestedTypes().stream()
              .filter(nested -> !nested.getOptions().getMapEntry())
              .forEach(pending::add);
        }
      }
    }
    return problems;
  }

  private void compareMessage(Descriptor reader, Descriptor writer) {
    budget.charge((long) reader.getFields().size() + writer.getFields().size());
    for (FieldDescriptor written : writer.getFields()) {
      FieldDescriptor read = reader.findFieldByNumber(written.getNumber());
      if (read != null) {
        compareField(read, written);
      } else if (written.isRequired() || written.getRealContainingOneof() != null) {
        report(
            written.getFullName(),
            "the reader lacks this field, which is required or part of a oneof");
      }
    }
    for (FieldDescriptor read : reader.getFields()) {
      FieldDescriptor written = writer.findFieldByNumber(read.getNumber());
      if (read.isRequired() && (written == null || !written.isRequired())) {
        report(read.getFullName(), "the reader requires this field, but the writer does not");
      }
    }
    for (OneofDescriptor oneof : reader.getRealOneofs()) {
      Set<Object> independent = new HashSet<>();
      for (FieldDescriptor read : oneof.getFields()) {
        FieldDescriptor written = writer.findFieldByNumber(read.getNumber());
        if (written != null) {
          independent.add(
              written.getRealContainingOneof() == null
                  ? written
                  : written.getRealContainingOneof());
        }
      }
      if (independent.size() > 1) {
        report(
            oneof.getFullName(), "the writer can set several fields of the reader's oneof at once");
      }
    }
  }

  private void compareField(FieldDescriptor reader, FieldDescriptor writer) {
    if (reader.isMapField() && writer.isMapField()) {
      compareMessage(reader.getMessageType(), writer.getMessageType());
    } else if (writer.isRepeated() && !reader.isRepeated()) {
      report(reader.getFullName(), "the writer's field is repeated, but the reader's is not");
    } else if (reader.isMapField() || writer.isMapField() || !holdsAllValues(reader, writer)) {
      report(
          reader.getFullName(),
          "the reader's "
              + ProtobufPrinter.typeName(reader)
              + " cannot hold each value of the writer's "
              + ProtobufPrinter.typeName(writer));
    } else if (writer.getType() == FieldDescriptor.Type.MESSAGE) {
      pending.add(writer.getMessageType());
    }
  }

  private boolean holdsAllValues(FieldDescriptor reader, FieldDescriptor writer) {
    FieldDescriptor.Type written = writer.getType();
    return switch (reader.getType()) {
      case MESSAGE ->
          written == FieldDescriptor.Type.MESSAGE
              && reader
                  .getMessageType()
                  .getFullName()
                  .equals(writer.getMessageType().getFullName());
      case ENUM ->
          reader.legacyEnumFieldTreatedAsClosed()
              ? written == FieldDescriptor.Type.ENUM
                  && hasAllNumbers(reader.getEnumType(), writer.getEnumType())
              : written == FieldDescriptor.Type.ENUM || written == FieldDescriptor.Type.INT32;
      case INT32 ->
          EnumSet.of(
                  FieldDescriptor.Type.INT32, FieldDescriptor.Type.ENUM, FieldDescriptor.Type.BOOL)
              .contains(written);
      case INT64 ->
          EnumSet.of(
                  FieldDescriptor.Type.INT64,
                  FieldDescriptor.Type.INT32,
                  FieldDescriptor.Type.UINT32,
                  FieldDescriptor.Type.ENUM,
                  FieldDescriptor.Type.BOOL)
              .contains(written);
      case UINT32 -> written == FieldDescriptor.Type.UINT32 || written == FieldDescriptor.Type.BOOL;
      case UINT64 ->
          EnumSet.of(
                  FieldDescriptor.Type.UINT64,
                  FieldDescriptor.Type.UINT32,
                  FieldDescriptor.Type.BOOL)
              .contains(written);
      case SINT64 ->
          written == FieldDescriptor.Type.SINT64 || written == FieldDescriptor.Type.SINT32;
      case BYTES -> written == FieldDescriptor.Type.BYTES || written == FieldDescriptor.Type.STRING;
      default -> written == reader.getType();
    };
  }

  private boolean hasAllNumbers(EnumDescriptor reader, EnumDescriptor writer) {
    budget.charge(writer.getValues().size());
    return (writer.isClosed() || !reader.isClosed())
        && writer.getValues().stream()
            .allMatch(value -> reader.findValueByNumber(value.getNumber()) != null);
  }

  private void report(String location, String problem) {
    if (problems.size() < AbstractSchema.MAX_INCOMPATIBILITIES) {
      problems.add(location + ": " + problem);
    }
  }
}
