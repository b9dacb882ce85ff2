package io.ottla.service.produce;

import io.ottla.state.datagroup.CommandResult;
import java.util.List;

/** A handle to batches that are being appended. */
@FunctionalInterface
public interface PendingBatches {
  /**
   * Blocks until all appends complete or their deadline expires, and returns the outcomes in batch
   * order. Must be called only once.
   */
  List<CommandResult> await();
}
