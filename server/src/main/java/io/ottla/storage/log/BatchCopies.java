package io.ottla.storage.log;

import io.ottla.storage.segment.BatchPosition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Finds other replicas' copies of damaged batches. Thread-safe; may block while replicas read. A
 * replica that cannot answer has no copy.
 */
@FunctionalInterface
public interface BatchCopies {
  /** The copies of a partition with one replica: none. */
  BatchCopies NONE = (_, _) -> Optional.empty();

  /** Asks several sources, in their order. */
  static BatchCopies anyOf(List<BatchCopies> all) {
    return (place, isRight) ->
        all.stream().flatMap(each -> each.find(place, isRight).stream()).findFirst();
  }

  /**
   * Returns the batch that begins at a place, if another replica has a copy.
   *
   * @param isRight returns whether a replica's copy is right; if not, the next replica is asked
   */
  Optional<ByteBuffer> find(BatchPosition place, Predicate<ByteBuffer> isRight);
}
