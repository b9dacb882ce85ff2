package io.ottla.client.consumer;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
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
 * Reads topics, alone or with the other members of a group. Delivery is at least once: the next
 * owner of a partition starts at its commit. A partition moves only during a poll, or when its
 * owner falls silent. Between polls, the consumer sends heartbeats.
 *
 * <p>One thread at a time may use a consumer: a second one gets a {@link
 * ConcurrentModificationException}. Any thread may call {@link #wakeup}.
 */
public final class OttlaConsumer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(OttlaConsumer.class.getName());
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(30);

  private final ConsumerConfig config;
  private final RequestThread requests;
  private final ReentrantLock owner = new ReentrantLock();

  /** The offset after the last record that the program has received, by owned partition. */
  private final Map<TopicPartition, Long> received = new HashMap<>();

  private List<String> topics = List.of();
  private Set<TopicPartition> assignment = Set.of();
  private @Nullable GroupMember member;
  private @Nullable String loggedFailure;
  private volatile long polledNanos = System.nanoTime();
  private volatile boolean closed;

  /**
   * Creates a consumer. Sends nothing to the server before the first poll.
   *
   * @param config the configuration
   */
  public OttlaConsumer(ConsumerConfig config) {
    this.config = config;
    this.requests = new RequestThread(config.server);
  }

  /**
   * Chooses the topics to read.
   *
   * @param names at least one topic
   * @throws IllegalStateException if a poll has joined the group already
   */
  public void subscribe(String... names) {
    if (member != null) {
      throw new IllegalStateException("subscribe before the first poll");
    }
    topics = List.of(names);
  }

  /**
   * Waits for records, and returns as soon as there are some. Retriable failures are logged and
   * retried without leaving out a record. Other failures are thrown.
   *
   * @param timeout the longest time to wait for records
   * @return the records, in order within each partition; empty if none came, or no server answered
   */
  public List<ConsumerRecord> poll(Duration timeout) {
    return use(() -> pollWithRetries(timeout));
  }

  private List<ConsumerRecord> pollWithRetries(Duration timeout) {
    List<ConsumerRecord> records = List.of();
    long endNanos = System.nanoTime() + NANOSECONDS.convert(timeout);
    int failures = 0;
    do {
      try {
        long waitNanos = Math.min(endNanos - System.nanoTime(), LONGEST_WAIT.toNanos());
        Page page = member().poll(Duration.ofNanos(Math.max(0, waitNanos)));
        records = page.records();
        records.forEach(record -> received.put(record.topicPartition(), record.offset() + 1));
        assignment = page.owned();
        received.keySet().retainAll(assignment);
        failures = 0;
        loggedFailure = null;
      } catch (OttlaException e) {
        backOff(e, ++failures, endNanos);
      }
      polledNanos = System.nanoTime();
    } while (records.isEmpty() && polledNanos - endNanos < 0);
    return records;
  }

  /** Pauses before a retry, or throws the failure if a retry is of no use. */
  private void backOff(OttlaException failure, int failures, long endNanos) {
    if (!failure.retriable() || failure.code().equals("interrupted")) {
      throw failure;
    }
    if (!failure.code().equals(loggedFailure)) {
      loggedFailure = failure.code();
      LOG.log(Level.WARNING, "trying again: code={0} {1}", failure.code(), failure.getMessage());
    }
    requests.pause(Math.min(Backoff.DEFAULT.nanos(failures), endNanos - System.nanoTime()));
  }

  private GroupMember member() {
    if (topics.isEmpty()) {
      throw new IllegalStateException("subscribe first");
    }
    if (member == null) {
      member = GroupMember.join(config, topics, requests);
      requests.keepAlive(
          member.heartbeat(),
          config.sessionTimeout.dividedBy(3),
          () -> System.nanoTime() - polledNanos <= NANOSECONDS.convert(config.maxPollInterval));
    }
    return member;
  }

  /**
   * Commits the records that polls have returned. Retries for up to 30 s.
   *
   * @throws OttlaException with the code {@code not_assigned} if a partition has moved meanwhile
   */
  public void commitSync() {
    run(() -> sendWithRetries(member == null ? null : member.commit()));
  }

  /**
   * Commits exactly these offsets, even if they are lower than before.
   *
   * @param offsets the next offset to read, of partitions that are assigned
   */
  public void commitSync(Map<TopicPartition, Long> offsets) {
    run(() -> sendWithRetries(member().commit(offsets)));
  }

  /**
   * Commits as {@link #commitSync()} does, but neither waits nor retries.
   *
   * @return a future that the consumer's thread completes; its actions must not block
   */
  public CompletableFuture<Void> commitAsync() {
    return use(
        () -> {
          Request commit = member == null ? null : member.commit();
          return commit == null ? CompletableFuture.completedFuture(null) : requests.commit(commit);
        });
  }

  private void sendWithRetries(@Nullable Request request) {
    if (request == null) {
      return;
    }
    long endNanos = System.nanoTime() + GroupMember.REQUEST_TIMEOUT.toNanos();
    for (int failures = 1; ; failures++) {
      try {
        requests.send(request);
        return;
      } catch (OttlaException e) {
        backOff(e, failures, endNanos);
        if (System.nanoTime() - endNanos >= 0) {
          throw e;
        }
      }
    }
  }

  /** {@return the partitions that this consumer owned at the last poll} */
  public Set<TopicPartition> assignment() {
    return use(() -> assignment);
  }

  /** Makes the current or next wait fail with the code {@code wakeup}. */
  public void wakeup() {
    requests.wakeup();
  }

  /** Closes as {@link #close(Duration)} does, within 30 s. */
  @Override
  public void close() {
    close(GroupMember.REQUEST_TIMEOUT);
  }

  /**
   * Commits if auto-commit is on, and leaves the group even if the commit is refused.
   *
   * @param timeout the time limit; after it, the group gets the partitions when the session ends
   */
  public void close(Duration timeout) {
    if (!closed) {
      run(() -> leave(timeout));
    }
  }

  private void leave(Duration timeout) {
    closed = true;
    boolean interrupted = Thread.interrupted(); // as after shutdownNow(), and it has to leave still
    requests.endWithin(timeout);
    try (requests) {
      if (member != null) {
        try {
          if (config.autoCommit) {
            commitWhatIsOwned(member);
          }
        } finally {
          requests.send(member.leave());
        }
      }
    } catch (OttlaException e) {
      LOG.log(Level.WARNING, "could not commit and leave: code={0} {1}", e.code(), e.getMessage());
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void commitWhatIsOwned(GroupMember leaving) {
    try {
      sendWithRetries(leaving.commit());
    } catch (OttlaException e) {
      if (!e.code().equals("not_assigned")) {
        throw e;
      }
      sendWithRetries(leaving.commit(leaving.committable(received)));
    }
  }

  private void run(Runnable call) {
    use(
        () -> {
          call.run();
          return true;
        });
  }

  private <T> T use(Supplier<T> call) {
    if (!owner.tryLock()) {
      throw new ConcurrentModificationException("A consumer is for one thread at a time.");
    }
    try {
      if (closed) {
        throw OttlaException.of("closed", "The consumer is closed.");
      }
      return call.get();
    } finally {
      owner.unlock();
    }
  }
}
