package io.ottla.torture.matrix;

import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** One combination of an operation and a fault, named like {@code drain:lost-disk}. Immutable. */
record MatrixCase(Operation operation, NodeFault fault) {
  static List<MatrixCase> all() {
    return Stream.of(Operation.values())
        .flatMap(
            operation ->
                Stream.of(NodeFault.values()).map(fault -> new MatrixCase(operation, fault)))
        .toList();
  }

  /**
   * Returns the cases with the given name, operation or fault.
   *
   * @throws IllegalArgumentException if there are none
   */
  static List<MatrixCase> matching(String selector) {
    List<MatrixCase> matches =
        all().stream()
            .filter(
                candidate ->
                    List.of(candidate.name(), nameOf(candidate.operation), nameOf(candidate.fault))
                        .contains(selector))
            .toList();
    if (matches.isEmpty()) {
      throw new IllegalArgumentException(
          "unknown case \"%s\": use OPERATION, FAULT or OPERATION:FAULT, with the operations %s and the faults %s"
              .formatted(
                  selector,
                  Stream.of(Operation.values()).map(MatrixCase::nameOf).toList(),
                  Stream.of(NodeFault.values()).map(MatrixCase::nameOf).toList()));
    }
    return matches;
  }

  String name() {
    return nameOf(operation) + ":" + nameOf(fault);
  }

  private static String nameOf(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Returns the source of this case's choices, which does not depend on the other cases of a run.
   */
  RandomGenerator random(long seed) {
    return new SplittableRandom(seed + name().hashCode());
  }
}
