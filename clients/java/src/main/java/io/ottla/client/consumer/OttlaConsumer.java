package io.ottla.client.consumer;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.OttlaException;
import io.ottla.client.Stable;
import io.ottla.client.TopicPartition;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Request;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Consumes topics as a member of a consumer group, possibly its only one. Delivery is at least
 * once: a partition's next owner resumes from the committed offset. A partition is reassigned only
 * during a poll or when its owner's session expires. A background thread sends heartbeats between
 * polls.
 *
 * <p>Not thread-safe: concurrent use throws {@link ConcurrentModificationException}. Only {@link
 * #wakeup} may be called from any thread.
 */
@Stable
public final class OttlaConsumer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(OttlaConsumer.class.getName());
  private static final Duration MAX_POLL_WAIT = Duration.ofSeconds(30);

  private final ConsumerConfig config;
  private final RequestThread requestThread;
  private final ReentrantLock accessLock = new ReentrantLock();

  /** For each owned partition, the offset after the last record returned to the application. */
  private final Map<TopicPartition, Long> positions = new HashMap<>();

  /**
   * The positions when the last poll began. By polling, the application confirms that it has
   * processed all earlier records.
   */
  private Map<TopicPartition, Long> processed = Map.of();

  private boolean hasLoggedFilterErrors;
  private boolean lastPollReturnedRecords;
  private List<String> topics = List.of();
  private Set<TopicPartition> assignment = Set.of();
  private @Nullable GroupMember member;
  private @Nullable String lastLoggedCode;
  private volatile long lastPollNanos = System.nanoTime();
  private volatile boolean closed;

  /**
   * Creates a consumer. Does not connect until the first poll.
   *
   * @param config the configuration
   */
  public OttlaConsumer(ConsumerConfig config) {
    this.config = config;
    this.requestThread = new RequestThread(config.server);
  }

  /**
   * Sets the topics to consume.
   *
   * @param topicNames at least one topic
   * @throws IllegalStateException if the consumer has already joined its group
   */
  public void subscribe(String... topicNames) {
    if (member != null) {
      throw new IllegalStateException("subscribe() must be called before the first poll");
    }
    topics = List.of(topicNames);
  }

  /**
   * Blocks until records are available or the timeout expires. Retriable failures are logged and
   * retried without skipping records.
   *
   * @param timeout the maximum time to wait for records
   * @return the records, in order within each partition; empty if none arrived or no server
   *     responded
   * @throws OttlaException on a non-retriable failure, a wakeup or an interrupt
   */
  public List<ConsumerRecord> poll(Duration timeout) {
    return callExclusively(() -> pollWithRetries(timeout));
  }

  private List<ConsumerRecord> pollWithRetries(Duration timeout) {
    processed = Map.copyOf(positions);
    lastPollReturnedRecords = false;
    List<ConsumerRecord> records = List.of();
    long deadlineNanos = System.nanoTime() + NANOSECONDS.convert(timeout);
    int failures = 0;
    do {
      try {
        long waitNanos = Math.min(deadlineNanos - System.nanoTime(), MAX_POLL_WAIT.toNanos());
        GroupPage page = ensureJoined().poll(Duration.ofNanos(Math.max(0, waitNanos)));
        logFilterErrors(page);
        records = page.records();
        lastPollReturnedRecords = !records.isEmpty();
        records.forEach(record -> positions.put(record.topicPartition(), record.offset() + 1));
        assignment = page.owned();
        positions.keySet().retainAll(assignment);
        failures = 0;
        lastLoggedCode = null;
      } catch (OttlaException e) {
        backOff(e, ++failures, deadlineNanos);
      }
      lastPollNanos = System.nanoTime();
    } while (records.isEmpty() && lastPollNanos - deadlineNanos < 0);
    return records;
  }

  private void logFilterErrors(GroupPage page) {
    if (page.filterErrors() > 0 && !hasLoggedFilterErrors) {
      hasLoggedFilterErrors = true;
      LOG.log(
          Level.WARNING,
          "skipping records that the filter cannot evaluate: filter={0}",
          config.filter);
    }
  }

  /** Waits before the next retry, or rethrows a failure that must not be retried. */
  private void backOff(OttlaException failure, int failures, long deadlineNanos) {
    if (!failure.retriable() || failure.code().equals("interrupted")) {
      throw failure;
    }
    if (!failure.code().equals(lastLoggedCode)) {
      lastLoggedCode = failure.code();
      LOG.log(
          Level.WARNING,
          "request failed, retrying: code={0} reason={1}",
          failure.code(),
          failure.getMessage());
    }
    requestThread.pause(
        Math.min(Backoff.DEFAULT.delayNanos(failures), deadlineNanos - System.nanoTime()));
  }

  private GroupMember ensureJoined() {
    if (topics.isEmpty()) {
      throw new IllegalStateException("not subscribed to any topic: call subscribe() first");
    }
    if (member == null) {
      member = GroupMember.join(config, topics, requestThread);
      requestThread.scheduleHeartbeats(
          member.heartbeatRequest(),
          config.sessionTimeout.dividedBy(3),
          () -> System.nanoTime() - lastPollNanos <= NANOSECONDS.convert(config.maxPollInterval));
    }
    return member;
  }

  /**
   * Commits the offsets of all records returned so far. Blocks, and retries for up to 30 s.
   *
   * @throws OttlaException with code {@code not_assigned} if a partition has since been reassigned
   */
  public void commitSync() {
    runExclusively(() -> sendWithRetries(member == null ? null : member.commitRequest()));
  }

  /**
   * Commits the given offsets, even if they are lower than the committed ones. Blocks, and retries
   * for up to 30 s.
   *
   * @param offsets the next offset to read, by assigned partition
   */
  public void commitSync(Map<TopicPartition, Long> offsets) {
    runExclusively(() -> sendWithRetries(ensureJoined().commitRequest(offsets)));
  }

  /**
   * Like {@link #commitSync()}, but does not block or retry.
   *
   * @return a future completed on the consumer's background thread; dependent actions must not
   *     block
   */
  public CompletableFuture<Void> commitAsync() {
    return callExclusively(
        () -> {
          Request commit = member == null ? null : member.commitRequest();
          return commit == null
              ? CompletableFuture.completedFuture(null)
              : requestThread.commitAsync(commit);
        });
  }

  /**
   * Atomically appends records and commits the offsets of all records returned so far, which gives
   * exactly-once processing. Call it only after a poll that returned records. Blocks, and retries
   * for up to 30 s.
   *
   * <p>A failure closes the consumer, because a later commit would skip the input. A new consumer
   * resumes after the group's last committed transaction.
   *
   * @param results up to 4 MiB of records for topics of the same cluster, without ids; may be empty
   * @throws OttlaException for example with code {@code stale_cursor} or {@code not_assigned}, if
   *     another member has taken over
   * @throws IllegalStateException if auto-commit is enabled, or nothing has been polled
   */
  public void commitWith(List<ProducerRecord> results) {
    runExclusively(() -> commitTransaction(results));
  }

  private void commitTransaction(List<ProducerRecord> results) {
    try {
      Request request = member == null ? null : member.transactionRequest(results);
      if (config.autoCommit || request == null) {
        throw new IllegalStateException("commitWith() requires autoCommit(false) and a poll");
      }
      sendWithRetries(request);
    } catch (OttlaException e) {
      leave(GroupMember.REQUEST_TIMEOUT);
      throw e;
    }
  }

  private void sendWithRetries(@Nullable Request request) {
    if (request == null) {
      return;
    }
    long deadlineNanos = System.nanoTime() + GroupMember.REQUEST_TIMEOUT.toNanos();
    for (int failures = 1; ; failures++) {
      try {
        requestThread.send(request);
        return;
      } catch (OttlaException e) {
        backOff(e, failures, deadlineNanos);
        if (System.nanoTime() - deadlineNanos >= 0) {
          throw e;
        }
      }
    }
  }

  /** {@return the partitions assigned to this consumer as of the last poll} */
  public Set<TopicPartition> assignment() {
    return callExclusively(() -> assignment);
  }

  /**
   * Aborts the current or next blocking call, which throws an {@link OttlaException} with code
   * {@code wakeup}.
   */
  public void wakeup() {
    requestThread.wakeup();
  }

  /** Calls {@link #close(Duration)} with a timeout of 30 s. */
  @Override
  public void close() {
    close(GroupMember.REQUEST_TIMEOUT);
  }

  /**
   * Commits if auto-commit is enabled, and then leaves the group, even if the commit fails.
   *
   * <p>The records of the last poll are not committed, because an exception may have ended their
   * processing. Call {@link #commitSync()} first if they are finished.
   *
   * @param timeout the maximum time to block; if it is exceeded, the partitions are reassigned only
   *     when the session expires
   */
  public void close(Duration timeout) {
    if (!closed) {
      runExclusively(() -> leave(timeout));
    }
  }

  private void leave(Duration timeout) {
    closed = true;
    // Clear the flag: a thread interrupted by shutdownNow() must still leave the group.
    boolean interrupted = Thread.interrupted();
    requestThread.beginClose(timeout);
    try (requestThread) {
      if (member != null) {
        try {
          if (config.autoCommit) {
            commitOwnedPartitions(member);
          }
        } finally {
          requestThread.send(member.leaveRequest());
        }
      }
    } catch (OttlaException e) {
      LOG.log(
          Level.WARNING,
          "failed to commit or leave the group: code={0} reason={1}",
          e.code(),
          e.getMessage());
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void commitOwnedPartitions(GroupMember leavingMember) {
    if (lastPollReturnedRecords) {
      sendWithRetries(leavingMember.commitRequest(leavingMember.committable(processed)));
      return;
    }
    try {
      sendWithRetries(leavingMember.commitRequest());
    } catch (OttlaException e) {
      if (!e.code().equals("not_assigned")) {
        throw e;
      }
      sendWithRetries(leavingMember.commitRequest(leavingMember.committable(positions)));
    }
  }

  private void runExclusively(Runnable action) {
    callExclusively(
        () -> {
          action.run();
          return true;
        });
  }

  private <T> T callExclusively(Supplier<T> action) {
    if (!accessLock.tryLock()) {
      throw new ConcurrentModificationException(
          "The consumer is not safe for multi-threaded access.");
    }
    try {
      if (closed) {
        throw OttlaException.of("closed", "The consumer is closed.");
      }
      return action.get();
    } finally {
      accessLock.unlock();
    }
  }
}
