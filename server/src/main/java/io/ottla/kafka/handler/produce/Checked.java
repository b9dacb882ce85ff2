package io.ottla.kafka.handler.produce;

import io.ottla.service.produce.AppendBatches.Batch;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/** The result of the checks of a batch for one partition, before it is queued. Immutable. */
sealed interface Checked {
  /** The batch may be queued. */
  record Sound(Batch batch) implements Checked {}

  /**
   * The batch is not appended.
   *
   * @param detail the reason, for people
   * @param recordIndexes the positions of the records that are to blame; may be empty
   * @param dataGroup the group whose leader the client should ask; empty if that would not help
   */
  record Refused(
      Errors error, String detail, List<Integer> recordIndexes, Optional<Integer> dataGroup)
      implements Checked {
    Refused(Errors error, String detail) {
      this(error, detail, List.of(), Optional.empty());
    }
  }
}
