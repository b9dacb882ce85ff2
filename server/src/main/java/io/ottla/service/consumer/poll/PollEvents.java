package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.metrics.Histogram;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.PollResolver.ResolvedPoll;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.ScanSummary;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.StoredRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Returns a consumer's next events, creating the consumer if necessary. Supports long polling. A
 * poll is safe to repeat, because it starts only where the client has confirmed. Thread-safe.
 */
public final class PollEvents {
  /** The session timeout of a consumer whose request does not specify one. */
  public static final Duration DEFAULT_SESSION_TIMEOUT = Duration.ofSeconds(45);

  private final PollResolver pollResolver;
  private final GroupCoordinators coordinators;
  private final BatchReader batchReader;
  private final Histogram latencyNanos;

  public PollEvents(
      TopicResolver resolver, GroupCoordinators coordinators, BatchReader batchReader) {
    this(resolver, coordinators, batchReader, Histogram.ofNanos());
  }

  private PollEvents(
      TopicResolver resolver,
      GroupCoordinators coordinators,
      BatchReader batchReader,
      Histogram latencyNanos) {
    this.latencyNanos = latencyNanos;
    this.pollResolver = new PollResolver(resolver, coordinators);
    this.coordinators = coordinators;
    this.batchReader = batchReader;
  }

  /**
   * Returns a view of this service that resolves and authorizes topics through another resolver.
   * All other state is shared.
   */
  public PollEvents withResolver(TopicResolver resolver) {
    return new PollEvents(resolver, coordinators, batchReader, latencyNanos);
  }

  /**
   * Returns the histogram of poll latency in nanoseconds, excluding time spent waiting for events.
   */
  public Histogram latencyNanos() {
    return latencyNanos;
  }

  /**
   * Polls for events, blocking up to the request's maximum wait if there are none. If the client
   * disconnects, the wait ends, the consumer's position is unchanged, and its session timeout runs
   * from that moment.
   */
  public ServiceResult<PollResult> poll(PollRequest request, WaitingClient client) {
    return pollResolver.withConsumer(request, resolved -> poll(resolved, request, client));
  }

  /**
   * Polls, and retries if the coordinator changes before delivery. A poll that has already waited
   * for events fails instead, because a retry could supersede a newer poll of the same consumer.
   */
  private ServiceResult<PollResult> poll(
      ResolvedPoll resolved, PollRequest request, WaitingClient client) {
    AtomicBoolean hasWaited = new AtomicBoolean();
    WaitingClient trackingClient =
        callback -> {
          hasWaited.set(true);
          client.onDisconnect(callback);
        };
    return LeaderRetry.callAcrossCoordinators(
        resolved.consumerRef().cluster(),
        () -> pollOnce(resolved, request, trackingClient),
        () -> !hasWaited.get());
  }

  private ServiceResult<PollResult> pollOnce(
      ResolvedPoll resolved, PollRequest request, WaitingClient client) {
    long startNanos = System.nanoTime();
    CoordinatorRuntime runtime =
        coordinators.runtimeFor(
            resolved.consumerRef().cluster(), resolved.consumerRef().consumer().group());
    return MemberPoll.begin(
            resolved.consumerRef(), runtime, batchReader, resolved.poll(), request.limits())
        .then(
            poll -> {
              MemberPoll activePoll = poll.excludePaused(request.paused());
              return fetchAndDeliver(activePoll, request.limits().maxWait(), client, startNanos);
            });
  }

  private ServiceResult<PollResult> fetchAndDeliver(
      MemberPoll memberPoll, Duration maxWait, WaitingClient client, long startNanos) {
    long waitedNanos = 0;
    try (MemberPoll poll = memberPoll) {
      if (!poll.fetchPaced() && !maxWait.isZero()) {
        client.onDisconnect(poll::abandon);
        long waitStartNanos = System.nanoTime();
        poll.await(maxWait);
        waitedNanos = System.nanoTime() - waitStartNanos;
      }
      Optional<ServiceError> deletionError =
          poll.hasResult() ? Optional.empty() : poll.checkAllTopicsDeleted();
      if (deletionError.isPresent()) {
        return ServiceResult.rejected(deletionError.get());
      }
      return poll.deliver().then(delivery -> ServiceResult.ok(delivery.result()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ServiceResult.rejected(ErrorCode.NOT_READY, "the server is stopping");
    } finally {
      latencyNanos.addSince(startNanos + waitedNanos);
    }
  }

  /**
   * A consumer's request for its next events.
   *
   * @param topic optional for an existing consumer, whose subscription then applies
   * @param consumerId if empty, the consumer is taken from the cursor or, without a cursor, is
   *     created
   * @param group if empty, a new consumer is standalone, in the implicit group {@code
   *     consumer-<id>}
   * @param from where to start in partitions without a committed offset
   * @param cursor if present, reading resumes immediately after the response that returned this
   *     cursor, and otherwise at the consumer's last commit or seek
   * @param autoCommit the auto-commit settings
   * @param sessionTimeout the session timeout of a new consumer
   * @param paused partitions to exclude from this poll. They stay assigned and keep their
   *     positions. Ignored by streams
   * @param client identifies the client application of a new consumer
   * @param filter the text of a valid filter for a new consumer. An existing consumer must have the
   *     same one, which also applies if this is empty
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
      MemberClient client,
      Optional<String> filter) {

    /** Returns this request without its cursor. */
    public PollRequest withoutCursor() {
      return new PollRequest(
          cluster,
          topic,
          consumerId,
          group,
          from,
          Optional.empty(),
          autoCommit,
          sessionTimeout,
          limits,
          paused,
          client,
          filter);
    }

    /**
     * Auto-commit settings. With auto-commit, a poll commits its cursor.
     *
     * @param enabled if empty, the consumer's existing setting applies, or true for a new consumer
     * @param interval the minimum time between automatic commits
     */
    public record AutoCommit(Optional<Boolean> enabled, Duration interval) {}
  }

  /**
   * A consumer's next events.
   *
   * @param revoking partitions that are being revoked; this result contains no events from them
   * @param cursor the cursor after the last event of this result
   * @param ids the cursors before and after each event; not thread-safe
   * @param skipped offset ranges that were deleted before the consumer read them
   */
  public record PollResult(
      String cluster,
      long consumerId,
      String group,
      int generation,
      List<NamedPartition> assignment,
      List<NamedPartition> revoking,
      List<PartitionRecords> records,
      String cursor,
      EventIds ids,
      List<Skipped> skipped,
      ScanSummary scan) {

    /** A partition identified by topic name instead of topic id. */
    public record NamedPartition(String topic, int partition) {}

    /** Records of one partition, in order. */
    public record PartitionRecords(Topic topic, int partition, List<RecordRun> runs) {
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
     * The offsets {@code [fromOffset, toOffset)}, which were deleted before they were read. If
     * {@code toOffset} is less than {@code fromOffset}, the partition lost its tail in a recovery,
     * and reading resumes with the new events at those offsets.
     */
    public record Skipped(NamedPartition partition, long fromOffset, long toOffset) {}
  }
}
