package io.ottla.torture.hostile;

import io.ottla.testkit.RawConnection;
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
 * A well-behaved client that publishes numbered events over a single connection. It is a finding if
 * this connection ends, or if an answer is not about the client's own request. One owner.
 */
public final class SteadyClient implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final long PAUSE_NANOS = 10_000_000;

  private final String topic;
  private final String host;
  private final RawConnection connection;
  private final Findings findings;
  private final AtomicBoolean over = new AtomicBoolean();
  private final Thread thread;
  private long acked;
  private long refused;

  private SteadyClient(InetSocketAddress server, String topic, Findings findings)
      throws IOException {
    this.topic = topic;
    this.host = server.getHostString() + ":" + server.getPort();
    this.connection = RawConnection.open(server, PATIENCE);
    this.findings = findings;
    this.thread = Thread.ofVirtual().unstarted(this::publish);
  }

  /**
   * Starts a client.
   *
   * @param topic a topic with one partition, to which nobody else writes
   */
  public static SteadyClient start(InetSocketAddress server, String topic, Findings findings)
      throws IOException {
    SteadyClient client = new SteadyClient(server, topic, findings);
    client.thread.start();
    return client;
  }

  private void publish() {
    try {
      while (!over.get()) {
        publish(acked);
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    } catch (IOException e) {
      findings.add(Anomaly.UNEXPECTED_ANSWER, "a neighbour's connection broke: " + e.getMessage());
    }
  }

  private void publish(long number) throws IOException {
    String body = "{\"topic\":\"%s\",\"value\":%d}".formatted(topic, number);
    String head =
        "POST /events HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n"
            .formatted(host, body.length());
    connection.send((head + body).getBytes(StandardCharsets.US_ASCII));
    Optional<RawConnection.RawResponse> answer = connection.read();
    if (answer.isEmpty()) {
      throw new IOException("the server closed it");
    }
    String text = answer.get().text();
    if (answer.get().status() == 201 && text.contains("\"topic\":\"" + topic + "\"")) {
      acked++;
    } else if (answer.get().status() == 503) {
      refused++;
    } else {
      findings.add(Anomaly.UNEXPECTED_ANSWER, "a neighbour was answered with " + answer.get());
    }
  }

  /** Stops the client and waits for its last answer. */
  @Override
  public void close() throws IOException {
    over.set(true);
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    connection.close();
  }

  /** The number of events that were acked; to be read after the client is closed. */
  public long acked() {
    return acked;
  }

  /** The number of events that were refused for the moment; to be read after it is closed. */
  public long refused() {
    return refused;
  }
}
