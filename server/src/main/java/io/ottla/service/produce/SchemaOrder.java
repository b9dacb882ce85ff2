package io.ottla.service.produce;

import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.function.IntUnaryOperator;

/**
 * Checks values in the order of their schema ids, so that only one parsed schema is needed at a
 * time. In their own order, values that alternate between more schemas than the cache holds would
 * cost one parse each.
 *
 * <p>Invariant: the reported failure has the lowest index, and all values before it have passed.
 */
final class SchemaOrder {
  record Failure(int index, ServiceError error) {}

  private SchemaOrder() {}

  /**
   * Checks each index in {@code [0, count)} at most once. A check fails with {@link
   * ServiceException}.
   */
  static Optional<Failure> firstFailure(int count, IntUnaryOperator schemaIdAt, IntConsumer check) {
    long[] idsAndIndexes = new long[count];
    Arrays.setAll(idsAndIndexes, i -> ((long) schemaIdAt.applyAsInt(i) << Integer.SIZE) | i);
    Arrays.sort(idsAndIndexes);
    Failure first = null;
    for (long idAndIndex : idsAndIndexes) {
      int index = (int) idAndIndex;
      if (first == null || index < first.index()) {
        try {
          check.accept(index);
        } catch (ServiceException e) {
          first = new Failure(index, e.error());
        }
      }
    }
    return Optional.ofNullable(first);
  }
}
