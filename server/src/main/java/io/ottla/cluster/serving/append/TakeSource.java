package io.ottla.cluster.serving.append;

import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.List;
import java.util.function.Consumer;

/**
 * Adds the takes of waiting queue workers to an {@link Accumulator}'s proposals, so that one entry
 * both appends a job and leases it. Called only by the sender thread, between proposals.
 */
@FunctionalInterface
public interface TakeSource {
  /** The maximum number of takes that are added to a proposal. Each has about 100 bytes. */
  int MAX_TAKES = 256;

  /**
   * A take without acknowledgements.
   *
   * @param onResult called once, by the sender thread; must not block
   */
  record Take(QueueKey key, AckAndTake command, Consumer<CommandResult> onResult) {}

  /**
   * Returns the takes to apply after the commands of the next proposal. Also called without
   * commands if there are none after a proposal, a leadership change or {@link Accumulator#wake}.
   * Must not block.
   */
  List<Take> takesAfter(List<DataCommand> commands);
}
