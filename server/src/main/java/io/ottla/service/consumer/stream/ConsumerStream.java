package io.ottla.service.consumer.stream;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.MemberPoll;
import io.ottla.service.consumer.poll.MemberPoll.PollDelivery;
import io.ottla.service.consumer.poll.PollResolver.ResolvedPoll;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.PollStatus;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A stream of a consumer's events. It acts as a member of the consumer's group and polls in a loop.
 *
 * <p>Invariant: each chunk returned by {@link #next} continues exactly where the previous one
 * ended, unless a seek changed the positions. This also holds across coordinator changes, because
 * each new poll resumes from the last cursor.
 *
 * <p>Calls to {@code next} keep the member's session alive, so a caller that stalls between calls
 * loses its partitions when the session times out. The stream ends if a newer poll of the same
 * consumer supersedes it, or if a topic that it reads is deleted.
 */
final class ConsumerStream implements EventStream {
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(50);

  /**
   * How long a disconnected member has to reconnect. A browser reconnects one second after its
   * stream ends.
   */
  private static final Duration RECONNECT_GRACE_PERIOD = Duration.ofSeconds(5);

  /** Number of times that an idle stream renews its session per session timeout. */
  private static final int HEARTBEATS_PER_SESSION = 3;

  private final ConsumerRef consumerRef;
  private final Duration heartbeatInterval;
  private final StreamAutoCommitter committer;
  private final StreamLinger linger;

  /** When the last non-empty chunk was returned. */
  private long lastChunkNanos;

  /**
   * Whether the last non-empty chunk contained all available events. A lagging client gains nothing
   * from lingering.
   */
  private boolean shouldLinger;

  /** The revocation that the next poll will complete, or null if there is none. */
  private @Nullable PendingRevocation pendingRevocation;

  /** The cursor after the last chunk. That chunk counts as sent once the next one is requested. */
  private Optional<Cursor> lastCursor;

  /**
   * Whether anything was delivered to the client or skipped by its filter, either by this stream or
   * before it resumed with a cursor.
   */
  private boolean hasDelivered;

  private volatile MemberPoll poll;
  private volatile boolean cancelled;

  /**
   * A partition revocation that the coordinator has requested and the member has not completed.
   *
   * @param lastSent the last cursor sent to the client when the revocation was requested
   */
  private record PendingRevocation(
      long requestedAtNanos, Optional<StreamAutoCommitter.SentCursor> lastSent) {}

  private ConsumerStream(
      ResolvedPoll resolved, CoordinatorRuntime runtime, StreamLinger linger, MemberPoll newPoll) {
    var settings = StreamAutoCommitter.CommitSettings.of(newPoll.subscription(), resolved.poll());
    this.consumerRef = resolved.consumerRef();
    this.linger = linger;
    this.lastChunkNanos = System.nanoTime();
    this.heartbeatInterval = settings.sessionTimeout().dividedBy(HEARTBEATS_PER_SESSION);
    this.committer = new StreamAutoCommitter(consumerRef, runtime, settings);
    this.lastCursor = resolved.poll().cursor();
    this.hasDelivered = lastCursor.isPresent();
    this.poll = newPoll;
  }

  /** Opens a stream and starts its first poll. */
  static ConsumerStream open(
      ResolvedPoll resolved,
      CoordinatorRuntime runtime,
      BatchReader batchReader,
      ReadLimits limits,
      StreamLinger linger) {
    GroupRequest.Poll request = resolved.poll();
    GroupRequest.Poll initialRequest =
        pollRequest(
            resolved.consumerRef(),
            request.topics(),
            request.initialSubscription(),
            request.cursor());
    MemberPoll newPoll =
        MemberPoll.begin(resolved.consumerRef(), runtime, batchReader, initialRequest, limits);
    newPoll.register();
    return new ConsumerStream(resolved, runtime, linger, newPoll);
  }

  /** See {@link MemberPoll#reportLostPositions}. Call this before the first chunk. */
  void reportLostPositions(Cursor cursor) {
    poll.reportLostPositions(cursor);
  }

  @Override
  public String cluster() {
    return consumerRef.cluster().name();
  }

  @Override
  public OptionalLong consumerId() {
    return OptionalLong.of(consumerRef.consumer().id());
  }

  @Override
  public void attachReader(StreamReader reader) {
    committer.attachReader(reader);
  }

  @Override
  public Chunk next(Duration maxWait) throws InterruptedException {
    long startNanos = System.nanoTime();
    recordSent();
    if (shouldLinger) {
      linger.await(lastChunkNanos);
    }
    while (true) {
      Duration remaining = maxWait.minusNanos(System.nanoTime() - startNanos);
      PollDelivery delivery;
      try {
        delivery = pollOnce(remaining);
      } catch (ServiceException e) {
        if (!e.code().retriable()
            || e.code() == ErrorCode.POLL_SUPERSEDED
            || e.error().requiresForwarding()) {
          throw e;
        }
        if (cancelled || !remaining.isPositive()) {
          return Chunk.empty(new FixedIds(encodeLastCursor()));
        }
        poll.awaitOnce(RETRY_BACKOFF);
        continue;
      }
      lastCursor = Optional.of(delivery.delivered().cursor());
      PollResult result = delivery.result();
      Chunk chunk =
          new Chunk(result.records(), result.ids(), result.skipped(), result.scan().errors());
      hasDelivered |= delivery.hasFilteredEvents();
      if (!chunk.isEmpty()) {
        hasDelivered = true;
        shouldLinger = !delivery.isFull();
        lastChunkNanos = System.nanoTime();
        linger.recordChunk(lastChunkNanos);
        return chunk;
      }
      if (result.scan().limitReached() || cancelled || !remaining.isPositive()) {
        return chunk;
      }
      recordSent();
    }
  }

  /**
   * Records that everything up to the last cursor was sent to the client. Before the first delivery
   * there is nothing to commit.
   */
  private void recordSent() {
    if (hasDelivered) {
      lastCursor.ifPresent(committer::recordSent);
    }
  }

  private byte[] encodeLastCursor() {
    return lastCursor.map(cursor -> cursor.encode().getBytes(US_ASCII)).orElse(new byte[0]);
  }

  /**
   * Fetches and delivers the available events. If there are none, waits for one wakeup and fetches
   * again.
   */
  private PollDelivery pollOnce(Duration remainingWait) throws InterruptedException {
    PollStatus status = poll.status();
    if (status == PollStatus.SUPERSEDED) {
      throw new ServiceException(
          ErrorCode.POLL_SUPERSEDED, "superseded by a newer request from the same consumer");
    }
    if (status == PollStatus.MEMBER_LEFT) {
      return poll.deliver(); // fails with the specific error
    }
    poll.checkDeleted();
    boolean revocationDue = pendingRevocation != null && timeUntilRevocation().isZero();
    if (status != PollStatus.CURRENT || revocationDue || poll.hasUnresolvedPositions()) {
      restartPoll();
    }
    if (!poll.fetch() && !cancelled && remainingWait.isPositive() && canWait()) {
      poll.awaitOnce(
          min(
              min(remainingWait, heartbeatInterval),
              min(committer.timeUntilDue(), timeUntilRevocation())));
      poll.fetch();
    }
    PollDelivery delivery;
    try {
      delivery = poll.deliver();
    } catch (ServiceException e) {
      if (poll.status() != PollStatus.REPOSITIONED) {
        throw e;
      }
      return pollOnce(remainingWait); // After a concurrent seek, retry with a new poll.
    }
    Membership membership = delivery.delivered().membership();
    if (membership.revoking().isEmpty()) {
      pendingRevocation = null;
    } else if (pendingRevocation == null) {
      pendingRevocation = new PendingRevocation(System.nanoTime(), committer.lastSent());
    }
    committer.updateMembership(membership);
    committer.commitIfDue();
    return delivery;
  }

  /**
   * Returns whether the stream can block. The status is checked again because a new poll gets no
   * wakeup for changes made before it was registered. A new revocation must be picked up by a
   * delivery first.
   */
  private boolean canWait() {
    boolean hasNewRevocation = poll.hasPendingRevocation() && pendingRevocation == null;
    return !hasNewRevocation && poll.status() == PollStatus.CURRENT;
  }

  private Duration timeUntilRevocation() {
    return pendingRevocation == null
        ? heartbeatInterval
        : committer.timeUntilRevocation(pendingRevocation.requestedAtNanos());
  }

  /**
   * Replaces the current poll, for example after a rebalance, a coordinator change or a seek. The
   * new poll also completes any pending revocation.
   */
  private void restartPoll() {
    if (pendingRevocation != null) {
      committer.commitBeforeRevocation(
          pendingRevocation.lastSent(), pendingRevocation.requestedAtNanos());
      pendingRevocation = null;
    }
    GroupRequest.Poll request = pollRequest(consumerRef, List.of(), Optional.empty(), lastCursor);
    MemberPoll previousPoll = poll;
    MemberPoll newPoll = previousPoll.beginNext(request);
    newPoll.register();
    poll = newPoll;
    previousPoll.close();
  }

  /**
   * Builds a poll request with auto-commit disabled. {@link StreamAutoCommitter} commits instead,
   * and only events that the client has received.
   */
  private static GroupRequest.Poll pollRequest(
      ConsumerRef consumerRef,
      List<String> topics,
      Optional<Subscription> initialSubscription,
      Optional<Cursor> cursor) {
    return new GroupRequest.Poll(
        consumerRef.consumer().group(),
        consumerRef.memberId(),
        topics,
        initialSubscription,
        Optional.of(false),
        0,
        cursor,
        0,
        MemberClient.UNKNOWN);
  }

  private static Duration min(Duration first, Duration second) {
    return first.compareTo(second) < 0 ? first : second;
  }

  @Override
  public void cancel() {
    cancelled = true;
    poll.wake();
  }

  /**
   * Closes the stream and starts the reconnect grace period. If the member does not reconnect, its
   * partitions are reassigned without waiting for the session timeout.
   */
  @Override
  public void close() {
    poll.close();
    poll.onDisconnect(RECONNECT_GRACE_PERIOD);
  }
}
