package io.ottla.client.consumer;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.OttlaException;
import io.ottla.client.Stable;
import io.ottla.client.TopicPartition;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Retries;
import io.ottla.client.wire.Transport;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Consumes topics as a member of a consumer group, possibly its only one. Delivery is at least
 * once: a partition's next owner resumes from the committed offset. A partition is reassigned only
 * during a poll or when its owner's session expires. A background thread sends heartbeats between
 * polls.
 *
 * <p>{@link #run} calls a handler for each record, commits, and notices lost partitions. With
 * {@link #poll}, the application does these things itself, as it would with Kafka's consumer.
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
  private final Map<TopicPartition, Long> processed = new HashMap<>();

  /** The cursor when the last poll began. */
  private @Nullable String processedCursor;

  /**
   * The offsets after the records that {@link #run} has handled and not yet committed. All belong
   * to the last page. The background thread commits them.
   */
  private final Map<TopicPartition, Long> handled = new ConcurrentHashMap<>();

  /** The failures since the last successful poll. They and their backoff outlast a call. */
  private Retries pollRetries = newRetries();

  private long nextPollNanos = System.nanoTime();
  private boolean hasLoggedFilterErrors;
  private boolean lastPollReturnedRecords;
  private List<String> topics = List.of();
  private @Nullable GroupMember member;
  private Future<?> heartbeats = CompletableFuture.completedFuture(null);
  private volatile long lastPollNanos = System.nanoTime();
  private volatile boolean closed;

  /**
   * Application code that processes one record.
   *
   * @param <E> the checked exception that it may throw
   */
  @FunctionalInterface
  public interface RecordHandler<E extends Exception> {
    /**
     * Processes the record. Returning normally lets it be committed. The only method of the
     * consumer that it may call is {@link OttlaConsumer#wakeup}.
     *
     * @param record the record
     * @throws E to stop the consumer, and leave this record uncommitted
     */
    void handle(ConsumerRecord record) throws E;
  }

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
   * Calls the handler for each record, on this thread, until {@link #wakeup} is called. Handled
   * records are committed every few seconds. No handler starts for a partition that this member has
   * lost, and a revoked one is given up after the running handler. Retriable failures are logged
   * and retried indefinitely.
   *
   * <p>However the call ends, it commits the handled records and closes the consumer, within eight
   * seconds of the handler's return. If the handler throws, the record's position and the exception
   * are reported to the server, which shows them in the group's description.
   *
   * @param <E> the handler's checked exception
   * @param handler processes one record at a time
   * @throws E if the handler throws it
   * @throws OttlaException on a non-retriable failure or an interrupt
   * @throws IllegalStateException if auto-commit is disabled
   */
  public <E extends Exception> void run(RecordHandler<E> handler) throws E {
    if (!config.autoCommit) {
      throw new IllegalStateException("run() commits by itself, so it requires autoCommit(true)");
    }
    acquire();
    try {
      while (true) {
        handlePage(pollWithRetries(MAX_POLL_WAIT), handler);
      }
    } catch (OttlaException e) {
      if (!e.code().equals("wakeup")) {
        throw e;
      }
    } finally {
      try {
        leave(
            Retries.STOP_TIMEOUT,
            leaving -> leaving.commitPart(leaving.cursor(), Map.copyOf(handled)));
      } finally {
        accessLock.unlock();
      }
    }
  }

  /**
   * Handles and commits a page. If the page ends early, the next poll starts at the committed
   * offsets, so that no record is skipped in the partitions that this member keeps.
   */
  private <E extends Exception> void handlePage(List<ConsumerRecord> page, RecordHandler<E> handler)
      throws E {
    if (page.isEmpty()) {
      return;
    }
    GroupMember current = ensureJoined();
    for (ConsumerRecord record : page) {
      requestThread.throwIfWokenUp();
      if (!current.session().isPageValid()) {
        break;
      }
      handle(current, record, handler);
      if (Thread.currentThread().isInterrupted()) {
        // The handler may have reacted by returning without finishing.
        throw Transport.interrupted(new InterruptedException());
      }
      handled.put(record.topicPartition(), record.offset() + 1);
      lastPollNanos = System.nanoTime();
    }
    if (!current.session().isPageValid() || !current.commitCursorIfOwned()) {
      current.commitPart(current.cursor(), Map.copyOf(handled));
      current.rewind();
    }
    handled.clear();
  }

  private <E extends Exception> void handle(
      GroupMember current, ConsumerRecord record, RecordHandler<E> handler) throws E {
    try {
      handler.handle(record);
    } catch (Throwable failure) {
      boolean isStopping =
          requestThread.isWokenUp()
              || failure instanceof InterruptedException
              || Thread.currentThread().isInterrupted();
      if (!isStopping) {
        current.recordFailure(record, failure);
      }
      throw failure;
    }
  }

  /**
   * Blocks until records are available or the timeout expires. Retriable failures are logged and
   * retried without skipping records. A member that the server no longer knows, as after a rewind,
   * joins again.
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
    processed.putAll(positions);
    processedCursor = member == null ? null : member.cursor();
    lastPollReturnedRecords = false;
    List<ConsumerRecord> records = List.of();
    long deadlineNanos = System.nanoTime() + NANOSECONDS.convert(timeout);
    do {
      if (awaitBackoff(deadlineNanos)) {
        records = pollOnce(deadlineNanos);
      }
      lastPollNanos = System.nanoTime();
    } while (records.isEmpty() && lastPollNanos - deadlineNanos < 0);
    return records;
  }

  /**
   * Waits for the end of the backoff after a failed poll. Returns false if the deadline is earlier.
   */
  private boolean awaitBackoff(long deadlineNanos) {
    long nowNanos = System.nanoTime();
    long backoffNanos = nextPollNanos - nowNanos;
    if (backoffNanos <= 0) {
      return true;
    }
    requestThread.pause(Math.min(backoffNanos, deadlineNanos - nowNanos));
    return backoffNanos <= deadlineNanos - nowNanos;
  }

  /** Returns no records after a retriable failure. */
  private List<ConsumerRecord> pollOnce(long deadlineNanos) {
    // The session is measured from the start of a poll, so most of it must be left at its end.
    long maxWaitNanos = Math.min(MAX_POLL_WAIT.toNanos(), config.sessionTimeout.toNanos() / 3);
    long waitNanos = Math.max(0, Math.min(deadlineNanos - System.nanoTime(), maxWaitNanos));
    try {
      GroupPage page = ensureJoined().poll(Duration.ofNanos(waitNanos));
      logFilterErrors(page);
      List<ConsumerRecord> records = page.records();
      lastPollReturnedRecords = !records.isEmpty();
      records.forEach(record -> positions.put(record.topicPartition(), record.offset() + 1));
      positions.keySet().retainAll(page.membership().owned());
      processed.keySet().retainAll(positions.keySet());
      pollRetries = newRetries();
      return records;
    } catch (OttlaException e) {
      if (member != null && GroupMember.isUnknownMember(e)) {
        forgetMember();
      } else if (!e.retriable() || e.code().equals("interrupted")) {
        throw e;
      }
      nextPollNanos = System.nanoTime() + pollRetries.onFailure(e);
      return List.of();
    }
  }

  /** Makes the next poll join as a new member, which starts at the committed offsets. */
  private void forgetMember() {
    heartbeats.cancel(false);
    member = null;
    positions.clear();
    processed.clear();
    processedCursor = null;
  }

  private static Retries newRetries() {
    return new Retries(Backoff.DEFAULT, message -> LOG.log(Level.WARNING, message));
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

  private GroupMember ensureJoined() {
    if (topics.isEmpty()) {
      throw new IllegalStateException("not subscribed to any topic: call subscribe() first");
    }
    if (member == null) {
      GroupMember joined = GroupMember.join(config, topics, requestThread);
      member = joined;
      heartbeats =
          requestThread.repeat(config.heartbeatInterval, transport -> keepAlive(joined, transport));
    }
    return member;
  }

  /**
   * Sends a heartbeat unless the application is stuck, and commits what {@link #run} has handled.
   */
  private void keepAlive(GroupMember current, Transport transport) {
    if (closed || System.nanoTime() - lastPollNanos > NANOSECONDS.convert(config.maxPollInterval)) {
      return;
    }
    current.heartbeat(transport);
    Map<TopicPartition, Long> offsets = Map.copyOf(handled);
    current.commitPartOnce(transport, offsets);
    offsets.forEach(handled::remove);
  }

  /**
   * Commits the offsets of all records returned so far. Blocks, and retries for up to two minutes.
   *
   * @throws OttlaException with code {@code not_assigned} if a partition has since been reassigned
   */
  public void commitSync() {
    runExclusively(() -> {
      if (member != null) {
        member.commit(member.commitRequest(), Retries.DEFAULT_TIMEOUT);
      }
    });
  }

  /**
   * Commits the given offsets, even if they are lower than the committed ones. Blocks, and retries
   * for up to two minutes.
   *
   * @param offsets the next offset to read, by assigned partition
   */
  public void commitSync(Map<TopicPartition, Long> offsets) {
    runExclusively(() ->
        ensureJoined().commit(ensureJoined().commitRequest(offsets), Retries.DEFAULT_TIMEOUT));
  }

  /**
   * Like {@link #commitSync()}, but does not block or retry.
   *
   * @return a future completed on the consumer's background thread; dependent actions must not
   *     block
   */
  public CompletableFuture<Void> commitAsync() {
    return callExclusively(() -> {
      Request commit = member == null ? null : member.commitRequest();
      return commit == null
          ? CompletableFuture.completedFuture(null)
          : requestThread.commitAsync(commit);
    });
  }

  /**
   * Atomically appends records and commits the offsets of all records returned so far, which gives
   * exactly-once processing. Call it only after a poll that returned records. Blocks, and retries
   * for up to two minutes.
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
      ensureJoined().commit(request, Retries.DEFAULT_TIMEOUT);
    } catch (OttlaException e) {
      leave(Retries.STOP_TIMEOUT, this::autoCommit);
      throw e;
    }
  }

  /**
   * {@return the partitions of the last poll that this consumer still owns} A heartbeat can remove
   * some, and an expired session removes all. A slow application should check this before each
   * record, and skip those of other partitions, which another member is processing.
   */
  public Set<TopicPartition> assignment() {
    return callExclusively(() -> member == null ? Set.of() : member.session().owned());
  }

  /**
   * Aborts the current or next blocking call, which throws an {@link OttlaException} with code
   * {@code wakeup}. {@link #run} returns normally instead, after the running handler.
   */
  public void wakeup() {
    requestThread.wakeup();
  }

  /** Calls {@link #close(Duration)} with a timeout of eight seconds. */
  @Override
  public void close() {
    close(Retries.STOP_TIMEOUT);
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
      runExclusively(() -> leave(timeout, this::autoCommit));
    }
  }

  private void leave(Duration timeout, Consumer<GroupMember> lastCommit) {
    closed = true;
    // Clear the flag: a thread interrupted by shutdownNow() must still leave the group.
    boolean interrupted = Thread.interrupted();
    requestThread.beginClose(timeout);
    try (requestThread) {
      if (member != null) {
        try {
          lastCommit.accept(member);
        } finally {
          member.leave();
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

  private void autoCommit(GroupMember leaving) {
    if (!config.autoCommit) {
      return;
    }
    if (lastPollReturnedRecords) {
      leaving.commitPart(processedCursor, processed);
    } else {
      leaving.commitCursorIfOwned();
    }
  }

  private void runExclusively(Runnable action) {
    callExclusively(() -> {
      action.run();
      return true;
    });
  }

  private <T> T callExclusively(Supplier<T> action) {
    acquire();
    try {
      return action.get();
    } finally {
      accessLock.unlock();
    }
  }

  private void acquire() {
    if (accessLock.isHeldByCurrentThread()) {
      throw new IllegalStateException("a handler must not call the consumer, except for wakeup()");
    }
    if (!accessLock.tryLock()) {
      throw new ConcurrentModificationException(
          "The consumer is not safe for multi-threaded access.");
    }
    if (closed) {
      accessLock.unlock();
      throw OttlaException.of("closed", "The consumer is closed.");
    }
  }
}
