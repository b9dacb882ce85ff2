package io.ottla.service.queue;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.QueueState.AckAndTakeResult;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/** One partition of a queue, wherever its leader is. Immutable. */
public record QueuePartition(
    ServingCluster cluster, Queue queue, Topic topic, QueueKey key, QueueRules rules) {
  public PartitionId id() {
    return new PartitionId(key.topicId(), key.partition());
  }

  public DataGroup group() {
    return cluster.dataGroup(topic, key.partition());
  }

  /** Asks the state; empty while no leader has it. */
  public <T> Optional<T> look(QueueQuery<T> question) {
    LeaderReplica led =
        question.isHint() || !cluster.isMultiNode() ? group().localLeader().orElse(null) : null;
    return led != null
        ? led.queryQueue(key, rules, cluster.clock().millis(), question::execute)
        : ask(List.of(key), question).getFirst();
  }

  /** Asks this partition's leader for the states of several partitions of its group. */
  <T> List<Optional<T>> ask(List<QueueKey> keys, QueueQuery<T> question) {
    return group()
        .queryLeader(
            new LeaderQuery.QueuePartitionsQuery<>(keys, rules, cluster.clock().millis(), question))
        .orElseGet(() -> Collections.nCopies(keys.size(), Optional.empty()));
  }

  boolean isReady() {
    return look(new QueueQuery.UntilDueMs()).isPresent();
  }

  public boolean holds(long lease) {
    return look(new QueueQuery.HoldsLease(lease)).orElse(false);
  }

  /** Returns about the timestamp of the oldest event that the workers owe. */
  public OptionalLong oldestMs() {
    try {
      long offset = look(new QueueQuery.FirstOverdue()).orElse(QueueState.NEVER);
      return reader(offset).firstTimestampMs(key.topicId(), key.partition(), offset);
    } catch (IOException e) {
      return OptionalLong.empty();
    }
  }

  /**
   * Returns a reader for an offset that the state has named. Any reader that has it will do,
   * however old its proof is.
   */
  PartitionReader reader(long offset) throws IOException {
    return group()
        .localLeader()
        .map(LeaderReplica::reader)
        .or(
            () ->
                group()
                    .leaderReader(System.nanoTime() - TimeUnit.DAYS.toNanos(1))
                    .filter(
                        known ->
                            known
                                .stableRange(key.topicId(), key.partition())
                                .filter(range -> offset < range.endOffset())
                                .isPresent()))
        .or(group()::leaderReader)
        .orElseThrow(() -> new IOException("no leader"));
  }

  /** Applies acks, and answers when a majority has them. */
  public ServiceResult<AckAndTakeResult> ack(List<Ack> acks) {
    return work(new AckAndTake(rules, 0, 0, false, acks), false);
  }

  /**
   * Submits work, also across an election. An entry of unknown outcome is sent again, since a late
   * one is as good as any.
   *
   * @param isLeaseOwn whether only this request has the lease, so that a second entry may ask for
   *     what the first one got
   */
  ServiceResult<AckAndTakeResult> work(AckAndTake work, boolean isLeaseOwn) {
    var attempt = new AtomicReference<>(work);
    var later = new AckAndTake(rules, work.lease(), work.maxEvents(), isLeaseOwn, work.acks());
    return LeaderRetry.callAcrossCoordinators(
        cluster,
        () ->
            submit(attempt.getAndSet(later))
                    instanceof CommandResult.QueueOutcome(AckAndTakeResult result)
                ? ServiceResult.ok(result)
                : ServiceResult.rejected(unavailable()),
        () -> true);
  }

  /** Forgets all unfinished events and dead letters, and goes on at this offset. */
  public boolean reset(long offset) {
    return submit(new QueueCommand.Open(offset, true)) instanceof CommandResult.Done;
  }

  private CommandResult submit(QueueCommand change) {
    CommandResult outcome =
        group().accumulator().submitAndAwait(List.of(new DataCommand.OfQueue(key, change)));
    wakeWorkers();
    return outcome;
  }

  /** Has waiting workers look again, after a change of the state. */
  public void wakeWorkers() {
    WorkerWaitQueues.wake(this);
  }

  ServiceError unavailable() {
    return ServiceError.of(
            ErrorCode.NO_LEADER,
            "partition %d of topic %s cannot serve the queue now: send the request again"
                .formatted(key.partition(), topic.name()))
        .retrySoon();
  }
}
