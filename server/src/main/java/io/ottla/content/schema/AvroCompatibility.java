package io.ottla.content.schema;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * Checks the rules of "Schema Resolution" in the Avro specification. Each instance makes one
 * comparison.
 *
 * <p>Avro's {@code SchemaCompatibility} accepts changes after which Avro's own readers fail or
 * return other values; {@code AvroCompatibilityTest} shows them. This class accepts no pair of
 * schemas that Avro's class rejects, and visits each pair of named types once.
 */
final class AvroCompatibility {
  private final AvroDeclarations readerDeclarations;
  private final Budget budget;
  private final Set<String> visited = new HashSet<>();
  private final Deque<RecordPair> pending = new ArrayDeque<>();
  private final List<String> problems = new ArrayList<>();

  private record RecordPair(Schema reader, Schema writer) {}

  AvroCompatibility(AvroDeclarations readerDeclarations, Budget budget) {
    this.readerDeclarations = readerDeclarations;
    this.budget = budget;
  }

  List<String> check(Schema reader, Schema writer) {
    checkRenaming(writer);
    compare(reader, writer, "the top-level type");
    while (!pending.isEmpty()) {
      RecordPair pair = pending.remove();
      Set<String> matchedNames = new HashSet<>();
      Map<String, String> originalNames = originalFieldNames(pair.writer());
      for (Schema.Field field : pair.reader().getFields()) {
        compareField(pair, field, matchedNames, originalNames.get(field.name()));
      }
    }
    return problems;
  }

  /**
   * Java's readers first apply their aliases to all of the writer's types, even to those that they
   * skip.
   */
  private void checkRenaming(Schema writer) {
    Deque<Schema> types = new ArrayDeque<>(List.of(writer));
    Set<String> records = new HashSet<>();
    while (!types.isEmpty()) {
      Schema type = types.remove();
      if (readerDeclarations.typesWithAlias(type.getFullName()).size() > 1) {
        report(type.getFullName(), "several of the reader's types have this alias");
      }
      switch (type.getType()) {
        case ARRAY -> types.add(type.getElementType());
        case MAP -> types.add(type.getValueType());
        case UNION -> {
          requireDistinct(
              type.getTypes().stream().map(readerDeclarations::renamed), "branches of a union");
          types.addAll(type.getTypes());
        }
        case RECORD -> {
          if (records.add(type.getFullName())) {
            requireDistinct(
                type.getFields().stream().map(field -> readerDeclarations.renamed(type, field)),
                "fields of " + type.getFullName());
            type.getFields().forEach(field -> types.add(field.schema()));
          }
        }
        default -> {}
      }
    }
  }

  private void requireDistinct(Stream<String> names, String owners) {
    Set<String> distinct = new HashSet<>();
    for (String name : names.toList()) {
      if (!distinct.add(name)) {
        report(name, "the reader's aliases give this name to several " + owners);
      }
    }
  }

  /** Returns the names of the writer's fields, by the names that the reader's aliases give them. */
  private Map<String, String> originalFieldNames(Schema writer) {
    budget.charge(writer.getFields().size());
    Map<String, String> names = new HashMap<>();
    writer
        .getFields()
        .forEach(field -> names.put(readerDeclarations.renamed(writer, field), field.name()));
    return names;
  }

  private void compare(Schema reader, Schema writer, String location) {
    budget.charge(1);
    if (writer.isUnion()) {
      writer.getTypes().forEach(branch -> compare(reader, branch, location));
    } else if (reader.isUnion()) {
      List<Schema> branches = selectBranches(reader.getTypes(), writer);
      if (branches.isEmpty()) {
        report(location, "the reader's union lacks the writer's " + writer.getFullName());
      }
      branches.forEach(branch -> compare(branch, writer, location));
    } else if (!(matches(reader, writer) || isPromotion(reader, writer))
        || changesLogicalType(reader, writer)) {
      report(
          location,
          "the reader's " + describe(reader) + " cannot read the writer's " + describe(writer));
    } else {
      compareContents(reader, writer, location);
    }
  }

  private void compareContents(Schema reader, Schema writer, String location) {
    switch (reader.getType()) {
      case ARRAY -> compare(reader.getElementType(), writer.getElementType(), location);
      case MAP -> compare(reader.getValueType(), writer.getValueType(), location);
      case FIXED -> {
        if (reader.getFixedSize() != writer.getFixedSize()) {
          report(location, "the sizes of " + reader.getFullName() + " differ");
        }
      }
      case ENUM -> {
        if (reader.getEnumDefault() == null && isFirstVisit(reader, writer)) {
          budget.charge(writer.getEnumSymbols().size());
          writer.getEnumSymbols().stream()
              .filter(symbol -> !reader.hasEnumSymbol(symbol))
              .findFirst()
              .ifPresent(symbol ->
                  report(
                      location,
                      "the reader's enum has no default, and lacks the symbol " + symbol));
        }
      }
      case RECORD -> {
        if (isFirstVisit(reader, writer)) {
          pending.add(new RecordPair(reader, writer));
        }
      }
      default -> {}
    }
  }

  /**
   * The specification must select the same field as Java's readers, which read {@code
   * originalName}.
   */
  private void compareField(
      RecordPair pair,
      Schema.Field field,
      Set<String> matchedNames,
      @Nullable String originalName) {
    budget.charge(1L + field.aliases().size());
    String location = pair.reader().getFullName() + "." + field.name();
    List<String> written =
        Stream.concat(Stream.of(field.name()), field.aliases().stream())
            .distinct()
            .filter(name -> pair.writer().getField(name) != null)
            .toList();
    if (written.size() > 1) {
      report(location, "the field's name and aliases match several of the writer's fields");
    } else if (!written.equals(Stream.ofNullable(originalName).toList())) {
      report(
          location,
          "readers differ in which field they read. A field's alias must be unique, and its record"
              + " needs the name or alias "
              + pair.writer().getFullName());
    } else if (written.size() == 1) {
      String name = written.getFirst();
      if (!matchedNames.add(name)) {
        report(location, "several of the reader's fields have the name or alias " + name);
      }
      compare(field.schema(), pair.writer().getField(name).schema(), location);
    } else if (!new AvroEncoder(readerDeclarations, budget).writeDefault(pair.reader(), field)) {
      report(
          location,
          "the writer lacks this field, so the reader needs a default that matches its type");
    }
  }

  /**
   * Returns the branches of which a reader may select any. An exact match takes precedence, and
   * only records match across namespaces.
   */
  private List<Schema> selectBranches(List<Schema> branches, Schema writer) {
    budget.charge(branches.size());
    List<Schema> matching = branches.stream().filter(branch -> matches(branch, writer)).toList();
    for (Schema branch : matching) {
      if (branch.getFullName().equals(readerDeclarations.renamed(writer))) {
        return List.of(branch);
      }
    }
    return writer.getType() == Schema.Type.RECORD
        ? matching
        : branches.stream().filter(branch -> isPromotion(branch, writer)).limit(1).toList();
  }

  /** An alias renames the writer's type wherever it is used, so it takes precedence over names. */
  private boolean matches(Schema reader, Schema writer) {
    Set<String> renamedTo = readerDeclarations.typesWithAlias(writer.getFullName());
    return reader.getType() == writer.getType()
        && (renamedTo.isEmpty()
            ? reader.getName().equals(writer.getName())
            : renamedTo.equals(Set.of(reader.getFullName())));
  }

  private static boolean isPromotion(Schema reader, Schema writer) {
    Schema.Type target = reader.getType();
    return switch (writer.getType()) {
      case INT ->
          target == Schema.Type.LONG || target == Schema.Type.FLOAT || target == Schema.Type.DOUBLE;
      case LONG -> target == Schema.Type.FLOAT || target == Schema.Type.DOUBLE;
      case FLOAT -> target == Schema.Type.DOUBLE;
      case STRING -> target == Schema.Type.BYTES;
      case BYTES -> target == Schema.Type.STRING;
      default -> false;
    };
  }

  /** Readers apply their own scale or unit, and can fail on a value that is no decimal or UUID. */
  private static boolean changesLogicalType(Schema reader, Schema writer) {
    LogicalType written = writer.getLogicalType();
    return switch (reader.getLogicalType()) {
      case null -> false;
      case LogicalTypes.Decimal read ->
          !(written instanceof LogicalTypes.Decimal decimal)
              || read.getScale() != decimal.getScale()
              || read.getPrecision() < decimal.getPrecision();
      case LogicalTypes.Uuid _ -> !(written instanceof LogicalTypes.Uuid);
      case LogicalType read -> written != null && !read.getName().equals(written.getName());
    };
  }

  private static String describe(Schema type) {
    LogicalType logical = type.getLogicalType();
    return logical == null || logical instanceof LogicalTypes.Decimal
        ? AvroEncoder.describe(type)
        : type.getFullName() + " (" + logical.getName() + ")";
  }

  private boolean isFirstVisit(Schema reader, Schema writer) {
    String pair = reader.getFullName() + " " + writer.getFullName();
    budget.chargeBytes(pair.length());
    return visited.add(pair);
  }

  private void report(String location, String problem) {
    if (problems.size() < AbstractSchema.MAX_INCOMPATIBILITIES) {
      problems.add(location + ": " + problem);
    }
  }
}
