package io.ottla.torture.hostile;

import io.ottla.driver.RawConnection;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * A well-behaved client that publishes numbered events over a single connection. Records an anomaly
 * if the connection breaks or a response does not belong to its request. Must be controlled from a
 * single thread.
 */
public final class ConnectionCanary implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final long PAUSE_NANOS = 10_000_000;

  private final String topic;
  private final String host;
  private final RawConnection connection;
  private final Findings findings;
  private final AtomicBoolean stopped = new AtomicBoolean();
  private final Thread thread;
  private long acked;
  private long rejected;

  private ConnectionCanary(InetSocketAddress server, String topic, Findings findings)
      throws IOException {
    this.topic = topic;
    this.host = server.getHostString() + ":" + server.getPort();
    this.connection = RawConnection.open(server, TIMEOUT);
    this.findings = findings;
    this.thread = Thread.ofVirtual().unstarted(this::runLoop);
  }

  /**
   * Connects and starts publishing on a background thread.
   *
   * @param topic a single-partition topic with no other producers
   */
  public static ConnectionCanary start(InetSocketAddress server, String topic, Findings findings)
      throws IOException {
    ConnectionCanary client = new ConnectionCanary(server, topic, findings);
    client.thread.start();
    return client;
  }

  private void runLoop() {
    try {
      while (!stopped.get()) {
        publish(acked);
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    } catch (IOException e) {
      findings.add(
          Anomaly.UNEXPECTED_RESPONSE, "the canary's connection failed: " + e.getMessage());
    }
  }

  private void publish(long number) throws IOException {
    String body = "{\"topic\":\"%s\",\"value\":%d}".formatted(topic, number);
    String header =
        "POST /events HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n"
            .formatted(host, body.length());
    connection.send((header + body).getBytes(StandardCharsets.US_ASCII));
    Optional<RawConnection.RawResponse> response = connection.read();
    if (response.isEmpty()) {
      throw new IOException("closed by the server");
    }
    String text = response.get().text();
    if (response.get().status() == 201 && text.contains("\"topic\":\"" + topic + "\"")) {
      acked++;
    } else if (response.get().status() == 503) {
      rejected++;
    } else {
      findings.add(
          Anomaly.UNEXPECTED_RESPONSE,
          "the canary received an unexpected response: " + response.get());
    }
  }

  /** Stops the client and waits for its last response. */
  @Override
  public void close() throws IOException {
    stopped.set(true);
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    connection.close();
  }

  /** Returns the number of acknowledged events. Call only after {@link #close}. */
  public long acked() {
    return acked;
  }

  /** Returns the number of events rejected with 503. Call only after {@link #close}. */
  public long rejected() {
    return rejected;
  }
}
