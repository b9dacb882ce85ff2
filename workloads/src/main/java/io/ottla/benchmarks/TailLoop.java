package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchCluster;
import io.ottla.benchmarks.load.EventScanner;
import io.ottla.benchmarks.load.LoadConnection;
import io.ottla.benchmarks.load.LoadResult;
import io.ottla.benchmarks.load.Subscriber;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/**
 * Publishes at a fixed rate and reads the streams of all subscribers. Uses one selector thread, to
 * leave as much CPU as possible to the server on the same machine.
 *
 * <p>The load is open-loop: each request has a scheduled send time that does not depend on earlier
 * responses. Its events carry that time, so waiting for a free connection counts as latency. Not
 * thread-safe.
 */
final class TailLoop {
  static final int EVENTS_PER_REQUEST = 5;

  private static final int CONNECTIONS = 64;
  private static final int READ_BUFFER_BYTES = 262_144;
  private static final int PADDING_CHARS = 80;

  /** Minimum selector timeout, since {@code select} has millisecond resolution. */
  private static final long MIN_SELECT_NANOS = 1_000_000;

  /**
   * Sub-millisecond waits park for at most this long at a time, and poll the selector in between.
   */
  private static final long MAX_PARK_NANOS = 100_000;

  private final BenchCluster site;
  private final BenchTopic topic;
  private final int rate;
  private final int subscriberCount;
  private final Histogram latencyNanos =
      new Histogram(LoadResult.RESPONSE_TIMEOUT.toNanos() * 4, 3);
  private final List<Subscriber> subscribers = new ArrayList<>();
  private final ArrayDeque<LoadConnection> idleConnections = new ArrayDeque<>();
  private final List<LoadConnection> connections = new ArrayList<>();
  private final byte[] streamBuffer = new byte[READ_BUFFER_BYTES];
  private final byte[] responseBuffer = new byte[READ_BUFFER_BYTES];
  private long measureStartNanos;
  private long measureEndNanos;
  private long nowNanos;
  private long sentEvents;
  private long errorResponses;

  TailLoop(BenchCluster site, BenchTopic topic, int rate, int subscriberCount) {
    this.site = site;
    this.topic = topic;
    this.rate = rate;
    this.subscriberCount = subscriberCount;
  }

  /**
   * The result of a run.
   *
   * @param error describes error responses or undelivered events; empty if there were none
   */
  record TailResult(double sentPerSecond, Histogram latencyNanos, String error) {
    double latencyMillis(double percentile) {
      return latencyNanos.getValueAtPercentile(percentile) / 1e6;
    }
  }

  /**
   * Subscribes, publishes for the warm-up and measurement periods, and then waits for outstanding
   * events and responses.
   */
  TailResult run(Duration warmUp, Duration duration) throws IOException {
    try (Selector selector = Selector.open()) {
      subscribe(selector);
      for (int i = 0; i < CONNECTIONS; i++) {
        connections.add(LoadConnection.open(site.address(), selector));
      }
      idleConnections.addAll(connections);
      long startNanos = System.nanoTime();
      measureStartNanos = startNanos + warmUp.toNanos();
      measureEndNanos = measureStartNanos + duration.toNanos();
      publish(selector, startNanos);
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      drain(selector);
      return new TailResult(sentEvents / seconds, latencyNanos, verifyCounts());
    } finally {
      for (Subscriber subscriber : subscribers) {
        subscriber.close();
      }
      for (LoadConnection connection : connections) {
        connection.close();
      }
    }
  }

  private void subscribe(Selector selector) throws IOException {
    String host = site.api().url().getAuthority();
    String path = "/events?topic=" + topic.name() + "&cluster=" + topic.cluster();
    for (int i = 0; i < subscriberCount; i++) {
      EventScanner scanner =
          EventScanner.withTimes(topic.name(), site.partitions(), this::onDelivered);
      subscribers.add(Subscriber.open(site.address(), selector, host, path, scanner));
    }
    long deadline = System.nanoTime() + LoadResult.RESPONSE_TIMEOUT.toNanos();
    while (!subscribers.stream().allMatch(Subscriber::hasStarted)) {
      pollBeforeDeadline(selector, deadline, "not all streams started");
    }
  }

  private void publish(Selector selector, long startNanos) throws IOException {
    long requests = 0;
    double nanosPerRequest = 1e9 * EVENTS_PER_REQUEST / rate;
    long dueNanos = startNanos;
    while (dueNanos < measureEndNanos) {
      long waitNanos = dueNanos - System.nanoTime();
      if (waitNanos <= 0 && !idleConnections.isEmpty()) {
        idleConnections.poll().send(buildRequest(dueNanos));
        sentEvents += EVENTS_PER_REQUEST;
        dueNanos = startNanos + (long) (++requests * nanosPerRequest);
        continue;
      }
      if (-waitNanos > LoadResult.RESPONSE_TIMEOUT.toNanos()) {
        throw new IOException("no response within " + LoadResult.RESPONSE_TIMEOUT);
      }
      if (!idleConnections.isEmpty() && waitNanos < MIN_SELECT_NANOS) {
        LockSupport.parkNanos(Math.min(waitNanos, MAX_PARK_NANOS));
        poll(selector, 0);
      } else {
        poll(selector, Math.max(1, waitNanos / MIN_SELECT_NANOS));
      }
    }
  }

  private void drain(Selector selector) throws IOException {
    long deadline = System.nanoTime() + LoadResult.RESPONSE_TIMEOUT.toNanos();
    while (idleConnections.size() < CONNECTIONS
        || (errorResponses == 0 && subscribers.stream().anyMatch(s -> s.events() < sentEvents))) {
      if (System.nanoTime() > deadline) {
        return;
      }
      poll(selector, 10);
    }
  }

  private void pollBeforeDeadline(Selector selector, long deadline, String timeoutMessage)
      throws IOException {
    if (System.nanoTime() > deadline) {
      throw new IOException(timeoutMessage + " within " + LoadResult.RESPONSE_TIMEOUT);
    }
    poll(selector, 10);
  }

  /**
   * Waits up to {@code waitMillis} for ready connections and processes them. Does not block if it
   * is 0.
   */
  private void poll(Selector selector, long waitMillis) throws IOException {
    if (waitMillis > 0) {
      selector.select(waitMillis);
    } else {
      selector.selectNow();
    }
    nowNanos = System.nanoTime();
    for (SelectionKey key : selector.selectedKeys()) {
      if (key.attachment() instanceof Subscriber subscriber) {
        subscriber.read(streamBuffer);
        continue;
      }
      LoadConnection connection = (LoadConnection) key.attachment();
      if (key.isWritable()) {
        connection.write();
      }
      if (key.isReadable() && connection.read(responseBuffer)) {
        errorResponses += connection.status() == 201 ? 0 : 1;
        idleConnections.add(connection);
      }
    }
    selector.selectedKeys().clear();
  }

  private void onDelivered(long sentNanos) {
    if (sentNanos >= measureStartNanos && sentNanos < measureEndNanos) {
      latencyNanos.recordValue(Math.max(0, nowNanos - sentNanos));
    }
  }

  /** Builds a publish request in which each value starts with the scheduled send time. */
  private ByteBuffer buildRequest(long dueNanos) {
    StringBuilder body = new StringBuilder("{\"topic\":\"").append(topic.name());
    body.append("\",\"events\":[");
    for (int i = 0; i < EVENTS_PER_REQUEST; i++) {
      body.append(i == 0 ? "" : ",").append("{\"value\":\"").append(dueNanos).append('-');
      body.repeat('x', PADDING_CHARS).append("\"}");
    }
    body.append("]}");
    String header =
        "POST /events HTTP/1.1\r\nHost: "
            + site.api().url().getAuthority()
            + "\r\nContent-Type: application/json\r\nContent-Length: "
            + body.length()
            + "\r\n\r\n";
    return ByteBuffer.wrap((header + body).getBytes(StandardCharsets.US_ASCII));
  }

  private String verifyCounts() {
    if (errorResponses > 0) {
      return errorResponses + " responses other than 201";
    }
    long missing = subscribers.stream().mapToLong(s -> sentEvents - s.events()).sum();
    return missing == 0 ? "" : missing + " events were not delivered";
  }
}
