package io.ottla.service.consumer.stream;

import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.PollEvents;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.TopicPartition;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Auto-commits the offsets of a consumer stream. A commit covers only events that were sent at
 * least one commit interval ago and that the client is known to have read. After a disconnect, any
 * event that the client may have missed is therefore redelivered.
 *
 * <p>Not thread-safe. Commits run asynchronously on a virtual thread, except for the commit before
 * a revocation.
 */
final class StreamAutoCommitter {
  private static final Duration NEVER = Duration.ofDays(1);
  private static final Duration MAX_REVOCATION_DELAY = Duration.ofSeconds(1);
  private static final Duration IN_FLIGHT_BACKOFF = Duration.ofMillis(50);

  /** Interval between checks of whether the client has read up to the commit candidate. */
  private static final Duration READ_CHECK_INTERVAL = Duration.ofMillis(250);

  private final ConsumerRef consumerRef;
  private final CoordinatorRuntime runtime;
  private final CommitSettings settings;
  private final AtomicBoolean commitInFlight = new AtomicBoolean();

  private StreamReader reader = StreamReader.ALWAYS_CAUGHT_UP;

  /** The last cursor sent to the client, or null if none has been sent. */
  private @Nullable SentCursor lastSent;

  /**
   * The cursor to commit when the current interval ends, which is the last one sent before it
   * started. Null if there is nothing to commit.
   */
  private @Nullable SentCursor candidate;

  private long candidateSinceNanos;

  /**
   * When the candidate was last found to be due but not yet read by the client, or empty if it
   * never was.
   */
  private OptionalLong lastReadCheckNanos = OptionalLong.empty();

  /** The member's assignment. Null until it is known, and nothing is committed until then. */
  private @Nullable Membership membership;

  /**
   * A cursor that was sent to the client.
   *
   * @param bytes the value of {@link StreamReader#sentBytes} after the cursor was written
   */
  record SentCursor(Cursor cursor, long bytes) {}

  /**
   * The auto-commit settings of a stream.
   *
   * @param interval the time between commits, and the minimum time between sending an event and
   *     committing it
   */
  record CommitSettings(boolean enabled, Duration interval, Duration sessionTimeout) {
    static CommitSettings of(Optional<Subscription> subscription, GroupRequest.Poll request) {
      boolean enabledBySubscription = subscription.map(Subscription::autoCommit).orElse(true);
      return new CommitSettings(
          request.autoCommit().orElse(enabledBySubscription),
          Duration.ofMillis(request.autoCommitIntervalMs()),
          Duration.ofMillis(
              subscription
                  .map(Subscription::sessionTimeoutMs)
                  .orElse(PollEvents.DEFAULT_SESSION_TIMEOUT.toMillis())));
    }
  }

  StreamAutoCommitter(
      ConsumerRef consumerRef, CoordinatorRuntime runtime, CommitSettings settings) {
    this.consumerRef = consumerRef;
    this.runtime = runtime;
    this.settings = settings;
  }

  /** Attaches the source of the client's read progress. */
  void attachReader(StreamReader streamReader) {
    reader = streamReader;
  }

  /** Updates the member's current assignment. */
  void updateMembership(Membership newMembership) {
    membership = newMembership;
  }

  /** Records that all events up to the cursor were sent to the client. */
  void recordSent(Cursor cursor) {
    if (lastSent == null || !cursor.equals(lastSent.cursor())) {
      lastSent = new SentCursor(cursor, reader.sentBytes());
      if (candidate == null) {
        startInterval();
      }
    }
  }

  private void startInterval() {
    candidate = lastSent;
    candidateSinceNanos = System.nanoTime();
    lastReadCheckNanos = OptionalLong.empty();
  }

  /** Returns the maximum time that the caller may wait before calling {@link #commitIfDue}. */
  Duration timeUntilDue() {
    if (!settings.enabled() || candidate == null) {
      return NEVER;
    }
    long nowNanos = System.nanoTime();
    long remainingNanos =
        lastReadCheckNanos.isEmpty()
            ? settings.interval().toNanos() - (nowNanos - candidateSinceNanos)
            : READ_CHECK_INTERVAL.toNanos() - (nowNanos - lastReadCheckNanos.getAsLong());
    // Back off while a commit is in flight, which can take seconds if there is no leader.
    long minNanos = commitInFlight.get() ? IN_FLIGHT_BACKOFF.toNanos() : 0;
    return Duration.ofNanos(Math.max(minNanos, remainingNanos));
  }

  /**
   * Commits the candidate asynchronously if its interval has elapsed and the client has read up to
   * it.
   */
  void commitIfDue() {
    SentCursor sent = candidate;
    if (sent == null || !timeUntilDue().isZero()) {
      return;
    }
    if (!reader.hasRead(sent.bytes())) {
      lastReadCheckNanos = OptionalLong.of(System.nanoTime());
      return;
    }
    if (!commitInFlight.compareAndSet(false, true)) {
      return;
    }
    Cursor cursor = retainOwned(sent.cursor());
    boolean coversAllSent = sent.equals(lastSent);
    candidate = null;
    if (!coversAllSent) {
      startInterval();
    }
    Thread.ofVirtual()
        .name("stream-commit")
        .start(() -> {
          try {
            commit(cursor);
          } finally {
            commitInFlight.set(false);
          }
        });
  }

  /** Returns the last cursor sent to the client, if any. */
  Optional<SentCursor> lastSent() {
    return Optional.ofNullable(lastSent);
  }

  /**
   * Returns how much longer to delay a requested revocation. No events are delivered from the
   * affected partitions during the delay. It allows the events already sent to be committed, so
   * that the next owner resumes after them.
   */
  Duration timeUntilRevocation(long requestedAtNanos) {
    if (!settings.enabled()) {
      return Duration.ZERO;
    }
    long remainingNanos = revocationDelayNanos() - (System.nanoTime() - requestedAtNanos);
    return Duration.ofNanos(Math.max(0, remainingNanos));
  }

  private long revocationDelayNanos() {
    return Math.min(settings.interval().toNanos(), MAX_REVOCATION_DELAY.toNanos());
  }

  /**
   * Synchronously commits the last cursor sent before the revocation was requested. Does nothing if
   * the request is less than one commit interval old, or if the client has not read up to the
   * cursor.
   */
  void commitBeforeRevocation(Optional<SentCursor> sentAtRevocation, long requestedAtNanos) {
    boolean intervalElapsed = System.nanoTime() - requestedAtNanos >= settings.interval().toNanos();
    if (settings.enabled() && intervalElapsed) {
      sentAtRevocation
          .filter(sent -> reader.hasRead(sent.bytes()))
          .ifPresent(sent -> commit(retainOwned(sent.cursor())));
    }
  }

  /** Returns the cursor without the partitions that have since been reassigned. */
  private Cursor retainOwned(Cursor cursor) {
    SortedMap<TopicPartition, Cursor.CursorPosition> positions = new TreeMap<>();
    if (membership == null) {
      return cursor.withPositions(positions);
    }
    positions.putAll(cursor.positions());
    positions
        .entrySet()
        .removeIf(entry -> {
          Ownership ownership = membership.assigned().get(entry.getKey());
          if (ownership == null) {
            ownership = membership.revoking().get(entry.getKey());
          }
          return ownership == null || ownership.epoch() != entry.getValue().epoch();
        });
    return cursor.withPositions(positions);
  }

  private void commit(Cursor cursor) {
    if (cursor.positions().isEmpty()) {
      return;
    }
    var request =
        new GroupRequest.CommitCursor(
            consumerRef.consumer().group(), consumerRef.memberId(), cursor);
    try {
      runtime.decide(context ->
          context.http().commit(request, context.topics(), context.bounds(), context.nowMs()));
    } catch (ServiceException e) {
      // Either the next commit covers these events, or they are redelivered.
    }
  }
}
