package io.ottla.torture.matrix;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** One combination of an operation and a fault, named like {@code drain:lost-disk}. Immutable. */
record MatrixCase(Operation operation, Fault fault) {
  static List<MatrixCase> all() {
    List<MatrixCase> cases = new ArrayList<>();
    for (Operation operation : Operation.values()) {
      for (NodeFault fault : NodeFault.values()) {
        if (operation != Operation.RESTORE) {
          cases.add(new MatrixCase(operation, fault));
        }
      }
      for (BucketFault fault : BucketFault.values()) {
        if (fault.operations().contains(operation)) {
          cases.add(new MatrixCase(operation, fault));
        }
      }
    }
    return List.copyOf(cases);
  }

  /**
   * Returns the cases with the given name, operation or fault.
   *
   * @throws IllegalArgumentException if there are none
   */
  static List<MatrixCase> matching(String selector) {
    List<MatrixCase> matches =
        all().stream()
            .filter(candidate ->
                List.of(candidate.name(), candidate.operationName(), candidate.faultName())
                    .contains(selector))
            .toList();
    if (matches.isEmpty()) {
      throw new IllegalArgumentException(
          "unknown case \"%s\": use one of these, or only its operation or fault: %s"
              .formatted(selector, all().stream().map(MatrixCase::name).toList()));
    }
    return matches;
  }

  String name() {
    return operationName() + ":" + faultName();
  }

  private String operationName() {
    return toSelector(operation.name());
  }

  private String faultName() {
    return toSelector(fault.name());
  }

  private static String toSelector(String constant) {
    return constant.toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Returns the source of this case's choices, which does not depend on the other cases of a run.
   */
  RandomGenerator random(long seed) {
    return new SplittableRandom(seed + name().hashCode());
  }
}
