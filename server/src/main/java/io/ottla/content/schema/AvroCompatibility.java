package io.ottla.content.schema;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.Schema.Type;

/**
 * Checks the rules of "Schema Resolution" in the Avro specification. Each instance makes one
 * comparison.
 *
 * <p>Avro's {@code SchemaCompatibility} lists an incompatibility once for each path to it, so two
 * schemas of 4 kB can exhaust the heap. This class visits each pair of named types once, and
 * accepts no pair of schemas that Avro's class rejects.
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
    compare(reader, writer, "the top-level type");
    while (!pending.isEmpty()) {
      RecordPair pair = pending.remove();
      Set<String> matchedNames = new HashSet<>();
      pair.reader().getFields().forEach(field -> compareField(pair, field, matchedNames));
    }
    return problems;
  }

  private void compare(Schema reader, Schema writer, String location) {
    budget.charge(1);
    if (writer.isUnion()) {
      writer.getTypes().forEach(branch -> compare(reader, branch, location));
    } else if (reader.isUnion()) {
      selectBranch(reader.getTypes(), writer)
          .ifPresentOrElse(
              branch -> compare(branch, writer, location),
              () ->
                  report(
                      location, "the reader's union lacks the writer's " + writer.getFullName()));
    } else if (!(matches(reader, writer) || isPromotion(reader, writer))
        || changesDecimal(reader, writer)) {
      report(
          location,
          "the reader's "
              + AvroEncoder.describe(reader)
              + " cannot read the writer's "
              + AvroEncoder.describe(writer));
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
              .ifPresent(
                  symbol ->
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

  private void compareField(RecordPair pair, Schema.Field field, Set<String> matchedNames) {
    budget.charge(1L + field.aliases().size());
    String location = pair.reader().getFullName() + "." + field.name();
    List<String> written =
        Stream.concat(Stream.of(field.name()), field.aliases().stream())
            .distinct()
            .filter(name -> pair.writer().getField(name) != null)
            .toList();
    if (written.size() > 1) {
      report(location, "the field's name and aliases match several of the writer's fields");
    } else if (written.size() == 1) {
      String name = written.getFirst();
      if (!matchedNames.add(name)) {
        report(location, "several of the reader's fields have the name or alias " + name);
      } else if (!name.equals(field.name()) && !matchesFullName(pair.reader(), pair.writer())) {
        report(
            location,
            "the field's alias applies only if its record has the alias "
                + pair.writer().getFullName());
      }
      compare(field.schema(), pair.writer().getField(name).schema(), location);
    } else if (!new AvroEncoder(readerDeclarations, budget).writeDefault(pair.reader(), field)) {
      report(
          location,
          "the writer lacks this field, so the reader needs a default that matches its type");
    }
  }

  /** Prefers an exact match, as Avro's readers do. Only records match across namespaces. */
  private Optional<Schema> selectBranch(List<Schema> branches, Schema writer) {
    budget.charge(branches.size());
    List<Schema> matching = branches.stream().filter(branch -> matches(branch, writer)).toList();
    return matching.stream()
        .filter(branch -> matchesFullName(branch, writer))
        .findFirst()
        .or(() -> matching.stream().filter(branch -> branch.getType() == Type.RECORD).findFirst())
        .or(() -> branches.stream().filter(branch -> isPromotion(branch, writer)).findFirst());
  }

  /** An alias renames the writer's type wherever it is used, so it takes precedence over names. */
  private boolean matches(Schema reader, Schema writer) {
    Set<String> renamedTo = readerDeclarations.typesWithAlias(writer.getFullName());
    return reader.getType() == writer.getType()
        && (renamedTo.isEmpty()
            ? reader.getName().equals(writer.getName())
            : renamedTo.equals(Set.of(reader.getFullName())));
  }

  private boolean matchesFullName(Schema reader, Schema writer) {
    return reader.getFullName().equals(writer.getFullName())
        || readerDeclarations.typesWithAlias(writer.getFullName()).contains(reader.getFullName());
  }

  private static boolean isPromotion(Schema reader, Schema writer) {
    Type target = reader.getType();
    return switch (writer.getType()) {
      case INT -> target == Type.LONG || target == Type.FLOAT || target == Type.DOUBLE;
      case LONG -> target == Type.FLOAT || target == Type.DOUBLE;
      case FLOAT -> target == Type.DOUBLE;
      case STRING -> target == Type.BYTES;
      case BYTES -> target == Type.STRING;
      default -> false;
    };
  }

  /** Readers apply their own scale, so another scale would turn 12.50 into 1.250. */
  private static boolean changesDecimal(Schema reader, Schema writer) {
    return reader.getLogicalType() instanceof LogicalTypes.Decimal read
        && writer.getLogicalType() instanceof LogicalTypes.Decimal written
        && (read.getScale() != written.getScale() || read.getPrecision() < written.getPrecision());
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
