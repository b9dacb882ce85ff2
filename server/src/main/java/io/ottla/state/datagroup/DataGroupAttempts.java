package io.ottla.state.datagroup;

import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.webhook.AttemptTable;
import io.ottla.state.webhook.LoggedAttempt;
import java.io.IOException;
import java.util.Set;
import java.util.function.Supplier;

/** The attempt logs of a data group's webhooks, as a {@link StateComponent}. */
record DataGroupAttempts(AttemptTable table) implements StateComponent {
  /**
   * Logs an attempt, unless its webhook or its job has gone during the request. The event may have
   * been deleted or erased, and the response may quote it.
   */
  CommandResult apply(DataCommand.LogAttempt command, LeaderReplica group) {
    PartitionReplica replica = group.partition(command.topicId(), command.partition()).orElse(null);
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    long offset = command.attempt().offset();
    QueueKey key = new QueueKey(command.topicId(), command.partition(), command.sourceId());
    if (offset == LoggedAttempt.TEST_OFFSET || group.queues().hasJob(key, offset)) {
      group.queues().ownerOf(key).ifPresent(owner -> table.add(key, owner, command.attempt()));
    }
    return CommandResult.DONE;
  }

  @Override
  public Tag tag() {
    return Tag.WEBHOOK_ATTEMPTS;
  }

  @Override
  public Supplier<byte[]> capture() {
    return table.capture();
  }

  @Override
  public void restore(byte[] section) throws IOException {
    table.load(section);
  }

  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    return table.splitOff(key -> moved.contains(new PartitionId(key.topicId(), key.partition())));
  }

  @Override
  public void dropPartition(PartitionId partition) {
    table.drop(partition.topicId(), partition.partition());
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    table.trim(partition.topicId(), partition.partition(), startOffset);
  }

  @Override
  public void erase(PartitionId partition, long[] offsets) {
    table.erase(partition.topicId(), partition.partition(), offsets);
  }

  @Override
  public void reportUsage(UsageReport report) {
    table.reportUsage(report);
  }
}
