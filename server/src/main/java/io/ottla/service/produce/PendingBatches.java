package io.ottla.service.produce;

import io.ottla.state.partition.CommandResult;
import java.util.List;

/** Batches whose append has begun. */
@FunctionalInterface
public interface PendingBatches {
  /**
   * Waits for the outcomes, at most until the deadline of the batches. They have the order of the
   * batches. One thread calls this, once.
   */
  List<CommandResult> await();
}
