package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.metrics.Histogram;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.PollingConsumers.Polling;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.storage.record.StoredRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Gives a consumer its next events, and creates the consumer if necessary. Waits until there is an
 * event if the request asks for that. The consumer's position moves only with the answer.
 * Thread-safe.
 */
public final class PollEvents {
  /** The time that a consumer may be silent, unless its request sets another one. */
  public static final Duration DEFAULT_SESSION_TIMEOUT = Duration.ofSeconds(45);

  private final PollingConsumers consumers;
  private final GroupCoordinators coordinators;
  private final BatchReader batches;
  private final Histogram nanos;

  public PollEvents(TopicDirectory directory, GroupCoordinators coordinators, BatchReader batches) {
    this(directory, coordinators, batches, Histogram.ofNanos());
  }

  private PollEvents(
      TopicDirectory directory,
      GroupCoordinators coordinators,
      BatchReader batches,
      Histogram nanos) {
    this.nanos = nanos;
    this.consumers = new PollingConsumers(directory, coordinators);
    this.coordinators = coordinators;
    this.batches = batches;
  }

  /**
   * Returns the same use case for a caller who finds topics in this directory. Both share all
   * state.
   */
  public PollEvents with(TopicDirectory other) {
    return new PollEvents(other, coordinators, batches, nanos);
  }

  /** Returns the times that polls took, in nanoseconds, without their wait for events. */
  public Histogram nanos() {
    return nanos;
  }

  /** Polls for a caller that never goes away. */
  public ServiceResult<PollResult> poll(PollRequest request) {
    return poll(request, WaitingClient.PATIENT);
  }

  /**
   * Polls. A wait ends when the caller goes away. The consumer's position is then unchanged, and
   * its session time-out counts from that moment.
   */
  public ServiceResult<PollResult> poll(PollRequest request, WaitingClient caller) {
    return consumers.with(request, polling -> poll(polling, request, caller));
  }

  /**
   * Polls, and begins again if the coordinator goes before the delivery. A poll that has waited for
   * events is refused instead: a new beginning could supersede a newer poll of its consumer.
   */
  private ServiceResult<PollResult> poll(
      Polling polling, PollRequest request, WaitingClient caller) {
    AtomicBoolean hasWaited = new AtomicBoolean();
    WaitingClient noted =
        end -> {
          hasWaited.set(true);
          caller.whenGone(end);
        };
    return LeaderRetry.callAcrossCoordinators(
        polling.found().cluster(), () -> pollOnce(polling, request, noted), () -> !hasWaited.get());
  }

  private ServiceResult<PollResult> pollOnce(
      Polling polling, PollRequest request, WaitingClient caller) {
    long startNanos = System.nanoTime();
    CoordinatorRuntime runner =
        coordinators.of(polling.found().cluster(), polling.found().consumer().group());
    return MemberPoll.begin(polling.found(), runner, batches, polling.poll(), request.limits())
        .then(
            poll -> {
              MemberPoll pulled = poll.without(request.paused());
              return pull(pulled, request.limits().maxWait(), caller, startNanos);
            });
  }

  private ServiceResult<PollResult> pull(
      MemberPoll begun, Duration maxWait, WaitingClient caller, long startNanos) {
    long waitedNanos = 0;
    try (MemberPoll poll = begun) {
      if (!poll.look() && !maxWait.isZero()) {
        caller.whenGone(poll::abandon);
        long waitsSinceNanos = System.nanoTime();
        poll.await(maxWait);
        waitedNanos = System.nanoTime() - waitsSinceNanos;
      }
      Optional<ServiceError> deleted = poll.hasFound() ? Optional.empty() : poll.nothingLeft();
      if (deleted.isPresent()) {
        return ServiceResult.rejected(deleted.get());
      }
      return poll.deliver().then(given -> ServiceResult.ok(given.result()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ServiceResult.rejected(ErrorCode.NOT_READY, "the server is stopping");
    } finally {
      nanos.addSince(startNanos + waitedNanos);
    }
  }

  /**
   * A consumer's request for its next events.
   *
   * @param topic may be absent if {@code consumerId} is given; the consumer's subscription then
   *     applies
   * @param consumerId if absent, the consumer of the cursor or, without a cursor, a new one
   * @param group if absent, a new consumer is alone in the group {@code consumer-<id>}
   * @param from the place where a group without a commit starts
   * @param cursor if present, reading continues exactly after the answer that had this cursor
   * @param sessionTimeout the time that a new consumer may be silent
   * @param autoCommit the settings by which later polls commit earlier answers
   * @param paused partitions that this poll does not read. The consumer keeps them and its
   *     positions in them. A stream ignores this and reads all partitions
   * @param client the program behind a new consumer
   */
  public record PollRequest(
      Optional<String> cluster,
      Optional<String> topic,
      Optional<Long> consumerId,
      Optional<String> group,
      StartFrom from,
      Optional<String> cursor,
      AutoCommit autoCommit,
      Duration sessionTimeout,
      ReadLimits limits,
      Set<PollResult.NamedPartition> paused,
      MemberClient client) {

    /**
     * The settings by which later polls commit delivered events.
     *
     * @param enabled if absent, the consumer's own setting applies; a new consumer commits
     * @param interval the shortest time between two automatic commits
     */
    public record AutoCommit(Optional<Boolean> enabled, Duration interval) {}
  }

  /**
   * A consumer's next events.
   *
   * @param revoking partitions that are to move to another member; this answer has none of their
   *     events
   * @param cursor the cursor after all events of this answer
   * @param ids the cursors before and after each event; one owner at a time
   * @param skipped the offsets that were removed before the consumer read them
   */
  public record PollResult(
      long consumerId,
      String group,
      int generation,
      List<NamedPartition> assignment,
      List<NamedPartition> revoking,
      List<PartitionRecords> records,
      String cursor,
      EventIds ids,
      List<Skipped> skipped) {

    /** A partition of a topic, by name. */
    public record NamedPartition(String topic, int partition) {}

    /** Records of one partition, in order. */
    public record PartitionRecords(NamedPartition partition, List<RecordRun> runs) {
      /** Returns the records of all runs in one list. */
      public List<StoredRecord> records() {
        return RecordRun.records(runs);
      }

      /** Returns the offset after the last record. */
      public long nextOffset() {
        RecordRun last = runs.getLast();
        return last.batch().records().get(last.to() - 1).offset() + 1;
      }
    }

    /**
     * The offsets {@code [fromOffset, toOffset)}, which were removed before they were read. If
     * {@code toOffset} is the lower one, the partition was recovered without its last events.
     * Reading then continues with the events that have their offsets now.
     */
    public record Skipped(NamedPartition partition, long fromOffset, long toOffset) {}
  }
}
