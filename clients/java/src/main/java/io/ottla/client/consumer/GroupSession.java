package io.ottla.client.consumer;

import io.ottla.client.Internal;
import io.ottla.client.TopicPartition;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether a group member still owns the partitions of its last page, from its polls and
 * heartbeats. The session is measured from the time at which a request was sent, so it expires here
 * no later than on the server.
 *
 * <p>Invariant: a partition that was lost, or whose session has expired, returns only with a poll.
 * A heartbeat can list it again, but another member may have processed its events in between.
 *
 * <p>Thread-safe; the monitor guards all fields.
 */
@Internal
public final class GroupSession {
  /** The session timeout of a member that does not choose one. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(45);

  /** The longest time between heartbeats. */
  public static final Duration MAX_HEARTBEAT_INTERVAL = Duration.ofSeconds(3);

  /**
   * The time between heartbeats while the records of a page are being processed. No poll reports a
   * rebalance then, and a page can take minutes.
   */
  public static final Duration BUSY_HEARTBEAT_INTERVAL = Duration.ofMillis(500);

  private final long timeoutMs;
  private final LongSupplier monotonicClockMs;
  private final LongSupplier wallClockMs;
  private final Set<TopicPartition> owned = new HashSet<>();
  private @Nullable Membership polled;
  private boolean hasChanged;
  private SendTime renewedAt;

  /**
   * When a request was sent, by both clocks. The monotonic one stops while a machine is suspended.
   *
   * @param monotonicMs milliseconds from an arbitrary origin
   * @param wallMs epoch milliseconds
   */
  @Internal
  public record SendTime(long monotonicMs, long wallMs) {}

  /**
   * Creates a session without partitions.
   *
   * @param timeout the member's session timeout
   */
  public GroupSession(Duration timeout) {
    this(timeout, () -> System.nanoTime() / 1_000_000, System::currentTimeMillis);
  }

  GroupSession(Duration timeout, LongSupplier monotonicClockMs, LongSupplier wallClockMs) {
    this.timeoutMs = timeout.toMillis();
    this.monotonicClockMs = monotonicClockMs;
    this.wallClockMs = wallClockMs;
    this.renewedAt = now();
  }

  /** {@return the time of a request that is about to be sent} */
  public SendTime now() {
    return new SendTime(monotonicClockMs.getAsLong(), wallClockMs.getAsLong());
  }

  /**
   * Begins a page.
   *
   * @param sentAt when the poll was sent
   * @param membership its response
   */
  public synchronized void onPoll(SendTime sentAt, Membership membership) {
    polled = membership;
    owned.clear();
    owned.addAll(membership.assignment());
    owned.addAll(membership.revoking());
    hasChanged = !membership.revoking().isEmpty();
    renewedAt = sentAt;
  }

  /**
   * Extends the session, and drops the partitions that were lost.
   *
   * @param sentAt when the heartbeat was sent
   * @param membership its response
   */
  public synchronized void onHeartbeat(SendTime sentAt, Membership membership) {
    expireIfDue();
    hasChanged |= owned.retainAll(membership.owned());
    hasChanged |= !membership.revoking().isEmpty();
    renewedAt = sentAt;
  }

  /**
   * {@return whether the next event of the page may be processed} That ends once a partition is
   * lost or is being revoked.
   */
  public synchronized boolean isPageValid() {
    expireIfDue();
    return !hasChanged;
  }

  /** Ends the page, although no partition is known to be lost. */
  public synchronized void invalidatePage() {
    hasChanged = true;
  }

  /**
   * {@return whether to fetch the next page while this one is processed} That poll must not release
   * a partition. It is useful only if this page is full, because the member has otherwise caught
   * up.
   *
   * @param page the page that begins
   * @param maxEvents the {@code max_events} of its poll
   * @param maxBytes the {@code max_bytes} of its poll
   */
  public boolean mayPollAhead(GroupPage page, int maxEvents, int maxBytes) {
    long sizeBytes = 0;
    for (ConsumerRecord record : page.records()) {
      sizeBytes += record.sizeBytes();
    }
    return (page.records().size() >= maxEvents || sizeBytes >= maxBytes / 2) && isPageValid();
  }

  /**
   * {@return whether a page that was fetched ahead may follow the current one} Unlike {@link
   * #onPoll}, this never makes a page valid again.
   *
   * @param ahead the response to a poll that was sent while the current page was in use
   */
  public synchronized boolean continuesWith(GroupPage ahead) {
    hasChanged |= !ahead.membership().equals(polled);
    // An empty page says nothing about the events that have arrived since.
    return isPageValid() && !ahead.records().isEmpty();
  }

  /** {@return the partitions of the last poll that have not been lost since} */
  public synchronized Set<TopicPartition> owned() {
    expireIfDue();
    return Set.copyOf(owned);
  }

  private void expireIfDue() {
    if (monotonicClockMs.getAsLong() - renewedAt.monotonicMs() >= timeoutMs
        || wallClockMs.getAsLong() - renewedAt.wallMs() >= timeoutMs) {
      owned.clear();
      hasChanged = true;
    }
  }
}
