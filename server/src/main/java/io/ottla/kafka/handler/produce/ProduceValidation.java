package io.ottla.kafka.handler.produce;

import io.ottla.service.produce.AppendBatches.Batch;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/** The result of validating one partition's batch before it is queued. Immutable. */
sealed interface ProduceValidation {
  /** The batch may be queued. */
  record Valid(Batch batch) implements ProduceValidation {}

  /**
   * The batch is rejected.
   *
   * @param detail a human-readable reason
   * @param recordIndexes the indexes of the offending records within the batch; may be empty
   * @param dataGroup the data group whose leader the client should retry with; empty if that would
   *     not help
   */
  record Rejected(
      Errors error, String detail, List<Integer> recordIndexes, Optional<Integer> dataGroup)
      implements ProduceValidation {
    Rejected(Errors error, String detail) {
      this(error, detail, List.of(), Optional.empty());
    }
  }
}
