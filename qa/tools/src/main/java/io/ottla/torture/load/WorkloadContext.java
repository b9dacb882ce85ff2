package io.ottla.torture.load;

import io.ottla.driver.Api;
import io.ottla.torture.history.History;
import io.ottla.torture.history.PartitionRef;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * State shared by the workload's clients: the current server addresses, the topics and the pacing
 * controls. The fault injection thread updates the addresses after each restart. Thread-safe.
 */
public final class WorkloadContext {
  private static final Duration BACKOFF = Duration.ofMillis(20);

  private final History history;
  private final Map<String, Integer> partitionsByTopic;
  private final Duration requestTimeout;

  /** One HTTP client per node; empty until a server is ready. */
  private volatile List<Api> apis = List.of();

  private volatile boolean stopped;

  /** Delay between two requests of a client. */
  private volatile Duration thinkTime = Duration.ZERO;

  /** While set, clients start no new requests. */
  private volatile boolean suspended;

  /** The number of acked events at which producers slow down. */
  private volatile long throttleThreshold = Long.MAX_VALUE;

  /**
   * Creates a context with no server address.
   *
   * @param partitionsByTopic the partition count of each topic that the clients use
   */
  public WorkloadContext(
      History history, Map<String, Integer> partitionsByTopic, Duration requestTimeout) {
    this.history = history;
    this.partitionsByTopic = Map.copyOf(partitionsByTopic);
    this.requestTimeout = requestTimeout;
  }

  public History history() {
    return history;
  }

  /** Points the clients at a server that is ready. */
  public void setServerUrl(URI url) {
    setServerUrls(List.of(url));
  }

  /**
   * Points the clients at several nodes, any of which can handle a request. Closes the previous
   * HTTP clients.
   */
  public void setServerUrls(List<URI> urls) {
    List<Api> previous = apis;
    apis = urls.stream().map(url -> new Api(url, requestTimeout)).toList();
    previous.forEach(Api::close);
  }

  /**
   * Returns the HTTP client for the current server, or for a random node if there are several.
   *
   * @throws IllegalStateException if no address has been set
   */
  public Api api() {
    List<Api> current = apis;
    if (current.isEmpty()) {
      throw new IllegalStateException("no server address has been set");
    }
    return current.get(ThreadLocalRandom.current().nextInt(current.size()));
  }

  /** Signals all clients to stop, without waiting for them. */
  public void stop() {
    stopped = true;
  }

  /** Returns whether the clients have been signaled to stop. */
  public boolean isStopped() {
    return stopped;
  }

  /** Sets the number of acked events at which producers slow down. */
  public void throttleAfter(long events) {
    throttleThreshold = events;
  }

  /** Sets the delay between two requests of each client. Default: none. */
  public void setThinkTime(Duration duration) {
    thinkTime = duration;
  }

  /** Prevents clients from starting new requests until {@link #resume} is called. */
  public void suspend() {
    suspended = true;
  }

  /** Resumes suspended clients. */
  public void resume() {
    suspended = false;
  }

  /** Sleeps for the think time, and then blocks while the workload is suspended. */
  void awaitNextRequest() {
    if (!thinkTime.isZero()) {
      sleep(thinkTime);
    }
    while (suspended && !stopped) {
      backOff();
    }
  }

  boolean shouldThrottle() {
    return history.ackedCount() >= throttleThreshold;
  }

  /** Returns all partitions of all topics, sorted. */
  public List<PartitionRef> allPartitions() {
    List<PartitionRef> result = new ArrayList<>();
    partitionsByTopic.forEach((topic, partitions) -> {
      for (int i = 0; i < partitions; i++) {
        result.add(new PartitionRef(topic, i));
      }
    });
    result.sort(null);
    return result;
  }

  /** Returns the topic names, sorted. */
  public List<String> topics() {
    return partitionsByTopic.keySet().stream().sorted().toList();
  }

  int partitionCount(String topic) {
    return partitionsByTopic.get(topic);
  }

  String randomTopic(SplittableRandom random) {
    List<String> topics = topics();
    return topics.get(random.nextInt(topics.size()));
  }

  PartitionRef randomPartition(SplittableRandom random) {
    String topic = randomTopic(random);
    return new PartitionRef(topic, random.nextInt(partitionCount(topic)));
  }

  /** Sleeps for 20 ms, to back off from a server that is down or busy. */
  static void backOff() {
    sleep(BACKOFF);
  }

  static void sleep(Duration duration) {
    LockSupport.parkNanos(duration.toNanos());
  }
}
