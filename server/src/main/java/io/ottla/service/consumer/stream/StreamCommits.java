package io.ottla.service.consumer.stream;

import io.ottla.service.consumer.poll.PollEvents;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.TopicPartition;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Makes the automatic commits of a stream. A commit covers only events that the reader has
 * certainly read, and lies at least one interval behind the sent events. A reader that vanishes is
 * therefore given again the events that it may not have received. One owner at a time. Commits run
 * on a thread of their own, except before partitions are released.
 */
final class StreamCommits {
  private static final Duration NEVER = Duration.ofDays(1);
  private static final Duration LONGEST_LETTING_GO = Duration.ofSeconds(1);
  private static final Duration UNDER_WAY_PAUSE = Duration.ofMillis(50);

  /** The longest pause before the stream checks again whether the reader has read on. */
  private static final Duration UNREAD_PAUSE = Duration.ofMillis(250);

  private final FoundConsumer found;
  private final CoordinatorRuntime runner;
  private final CommitSettings settings;
  private final AtomicBoolean underWay = new AtomicBoolean();

  private StreamReader reader = StreamReader.PROMPT;

  /** The last cursor that the reader was sent; null at first. */
  private @Nullable SentCursor sent;

  /**
   * The cursor that was last sent when the interval began. It is committed when the interval is
   * over; null while there is none.
   */
  private @Nullable SentCursor candidate;

  private long candidateSinceNanos;

  /** The time at which the candidate was due but the reader had not read it yet, else 0. */
  private long unreadAtNanos;

  /** The member's partitions. Null until they are known; nothing is committed before. */
  private @Nullable Membership membership;

  /**
   * A cursor that the reader was sent.
   *
   * @param bytes the reader's {@link StreamReader#sentBytes} after the cursor
   */
  record SentCursor(Cursor cursor, long bytes) {}

  /**
   * The settings of a stream's commits.
   *
   * @param interval the time between two commits, and the least distance of a commit behind the
   *     sent events
   */
  record CommitSettings(boolean enabled, Duration interval, Duration sessionTimeout) {
    static CommitSettings of(Optional<Subscription> subscription, GroupRequest.Poll asked) {
      boolean subscribed = subscription.map(Subscription::autoCommit).orElse(true);
      return new CommitSettings(
          asked.autoCommit().orElse(subscribed),
          Duration.ofMillis(asked.autoCommitIntervalMs()),
          Duration.ofMillis(
              subscription
                  .map(Subscription::sessionTimeoutMs)
                  .orElse(PollEvents.DEFAULT_SESSION_TIMEOUT.toMillis())));
    }
  }

  StreamCommits(FoundConsumer found, CoordinatorRuntime runner, CommitSettings settings) {
    this.found = found;
    this.runner = runner;
    this.settings = settings;
  }

  /** Sets the reader of the stream. */
  void readBy(StreamReader streamReader) {
    reader = streamReader;
  }

  /** Sets the member's present assignment. */
  void standsAt(Membership now) {
    membership = now;
  }

  /** Notes that everything up to the cursor was sent. */
  void sent(Cursor cursor) {
    if (sent == null || !cursor.equals(sent.cursor())) {
      sent = new SentCursor(cursor, reader.sentBytes());
      if (candidate == null) {
        begin();
      }
    }
  }

  private void begin() {
    candidate = sent;
    candidateSinceNanos = System.nanoTime();
    unreadAtNanos = 0;
  }

  /** Returns the time until {@link #commitIfDue} has to be called at the latest. */
  Duration untilDue() {
    if (!settings.enabled() || candidate == null) {
      return NEVER;
    }
    long nowNanos = System.nanoTime();
    long leftNanos =
        unreadAtNanos == 0
            ? settings.interval().toNanos() - (nowNanos - candidateSinceNanos)
            : UNREAD_PAUSE.toNanos() - (nowNanos - unreadAtNanos);
    // The next commit waits for the one under way, which takes seconds without a leader.
    long leastNanos = underWay.get() ? UNDER_WAY_PAUSE.toNanos() : 0;
    return Duration.ofNanos(Math.max(leastNanos, leftNanos));
  }

  /**
   * Commits, on another thread, the cursor that was sent an interval ago, once the reader has read
   * up to it.
   */
  void commitIfDue() {
    SentCursor then = candidate;
    if (then == null || !untilDue().isZero()) {
      return;
    }
    if (!reader.hasRead(then.bytes())) {
      unreadAtNanos = System.nanoTime();
      return;
    }
    if (!underWay.compareAndSet(false, true)) {
      return;
    }
    Cursor due = owned(then.cursor());
    boolean isAll = then.equals(sent);
    candidate = null;
    if (!isAll) {
      begin();
    }
    Thread.ofVirtual()
        .name("stream-commit")
        .start(
            () -> {
              try {
                commit(due);
              } finally {
                underWay.set(false);
              }
            });
  }

  /** Returns the last cursor that the reader was sent. */
  Optional<SentCursor> sent() {
    return Optional.ofNullable(sent);
  }

  /**
   * Returns the time for which the stream still keeps partitions that it was told to release. It
   * gives none of their events meanwhile. The events sent before can be committed in this time, so
   * that the next owner continues after them.
   */
  Duration untilLetGo(long toldAtNanos) {
    if (!settings.enabled()) {
      return Duration.ZERO;
    }
    long leftNanos = lettingGoNanos() - (System.nanoTime() - toldAtNanos);
    return Duration.ofNanos(Math.max(0, leftNanos));
  }

  private long lettingGoNanos() {
    return Math.min(settings.interval().toNanos(), LONGEST_LETTING_GO.toNanos());
  }

  /**
   * Commits before partitions are released, up to the cursor that was sent when the stream was told
   * to release them. Does nothing if that was less than an interval ago, or if the reader has not
   * read up to the cursor.
   */
  void commitBeforeLettingGo(Optional<SentCursor> sentThen, long toldAtNanos) {
    boolean isOld = System.nanoTime() - toldAtNanos >= settings.interval().toNanos();
    if (settings.enabled() && isOld) {
      sentThen
          .filter(then -> reader.hasRead(then.bytes()))
          .ifPresent(then -> commit(owned(then.cursor())));
    }
  }

  /** Returns the cursor without the partitions that belong to another member by now. */
  private Cursor owned(Cursor cursor) {
    SortedMap<TopicPartition, Cursor.CursorPosition> places = new TreeMap<>();
    if (membership == null) {
      return cursor.withPositions(places);
    }
    places.putAll(cursor.positions());
    places
        .entrySet()
        .removeIf(
            entry -> {
              Ownership ownership = membership.assigned().get(entry.getKey());
              if (ownership == null) {
                ownership = membership.revoking().get(entry.getKey());
              }
              return ownership == null || ownership.epoch() != entry.getValue().epoch();
            });
    return cursor.withPositions(places);
  }

  /**
   * Commits the cursor. A refusal does no harm: the next commit covers this one, or the events are
   * given again.
   */
  private void commit(Cursor cursor) {
    if (!cursor.positions().isEmpty()) {
      var request =
          new GroupRequest.CommitCursor(found.consumer().group(), found.memberId(), cursor);
      runner.decide(s -> s.coordinator().commit(request, s.topics(), s.bounds(), s.nowMs()));
    }
  }
}
