package io.ottla.broker.queue;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.LeaderQuestion;
import io.ottla.broker.serve.QueueQuestion;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.store.DataCommand;
import io.ottla.broker.store.LedReplica;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.store.PartitionId;
import io.ottla.broker.store.PartitionReader;
import io.ottla.groups.queue.QueueChange;
import io.ottla.groups.queue.QueueChange.Ack;
import io.ottla.groups.queue.QueueChange.QueueRules;
import io.ottla.groups.queue.QueueChange.Work;
import io.ottla.groups.queue.QueueState;
import io.ottla.groups.queue.QueueState.WorkResult;
import io.ottla.groups.queue.QueueTable.QueueKey;
import io.ottla.metadata.Queue;
import io.ottla.metadata.Topic;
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
  public <T> Optional<T> look(QueueQuestion<T> question) {
    LedReplica led =
        question.isHint() || !cluster.isSpread() ? group().ledHere().orElse(null) : null;
    return led != null
        ? led.lookAtQueue(key, rules, cluster.clock().millis(), question::of)
        : ask(List.of(key), question).getFirst();
  }

  /** Asks this partition's leader for the states of several partitions of its group. */
  <T> List<Optional<T>> ask(List<QueueKey> keys, QueueQuestion<T> question) {
    return group()
        .ask(new LeaderQuestion.AboutQueue<>(keys, rules, cluster.clock().millis(), question))
        .orElseGet(() -> Collections.nCopies(keys.size(), Optional.empty()));
  }

  boolean isReady() {
    return look(new QueueQuestion.UntilDueMs()).isPresent();
  }

  public boolean holds(long lease) {
    return look(new QueueQuestion.HoldsLease(lease)).orElse(false);
  }

  /** Returns about the timestamp of the oldest event that the workers owe. */
  public OptionalLong oldestMs() {
    try {
      long offset = look(new QueueQuestion.FirstOverdue()).orElse(QueueState.NEVER);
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
        .ledHere()
        .map(LedReplica::reader)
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
  public Answer<WorkResult> ack(List<Ack> acks) {
    return work(new Work(rules, 0, 0, false, acks), false);
  }

  /**
   * Submits work, also across an election. An entry of unknown outcome is sent again, since a late
   * one is as good as any.
   *
   * @param isLeaseOwn whether only this request has the lease, so that a second entry may ask for
   *     what the first one got
   */
  Answer<WorkResult> work(Work work, boolean isLeaseOwn) {
    var attempt = new AtomicReference<>(work);
    var later = new Work(rules, work.lease(), work.maxEvents(), isLeaseOwn, work.acks());
    return LeaderWait.acrossCoordinators(
        cluster,
        () ->
            submit(attempt.getAndSet(later)) instanceof Outcome.Worked(WorkResult result)
                ? Answer.ok(result)
                : Answer.refused(unavailable()),
        () -> true);
  }

  /** Forgets all unfinished events and dead letters, and goes on at this offset. */
  public boolean reset(long offset) {
    return submit(new QueueChange.Open(offset, true)) instanceof Outcome.Done;
  }

  private Outcome submit(QueueChange change) {
    Outcome outcome =
        group().accumulator().submitAndAwait(List.of(new DataCommand.OfQueue(key, change)));
    wakeWorkers();
    return outcome;
  }

  /** Has waiting workers look again, after a change of the state. */
  public void wakeWorkers() {
    WorkerLines.wake(this);
  }

  Refusal unavailable() {
    return Refusal.of(
            RefusalCode.NO_LEADER,
            "partition %d of topic %s cannot serve the queue now: send the request again"
                .formatted(key.partition(), topic.name()))
        .retrySoon();
  }
}
