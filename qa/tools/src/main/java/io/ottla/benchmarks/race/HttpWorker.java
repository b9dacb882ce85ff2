package io.ottla.benchmarks.race;

import io.ottla.testkit.Api;
import io.ottla.testkit.RawConnection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A worker without a client library, which accepts each job with its next take. Not thread-safe.
 */
final class HttpWorker implements AutoCloseable {
  /** Less than the time after which the server closes an idle connection. */
  private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final InetSocketAddress server;
  private final String queue;
  private final Workers workers;
  private RawConnection connection;
  private long lastUsedNanos = System.nanoTime();
  private @Nullable String finishedLease;

  HttpWorker(InetSocketAddress server, String queue, Workers workers) throws IOException {
    this.server = server;
    this.queue = queue;
    this.workers = workers;
    this.connection = RawConnection.open(server, Await.TIMEOUT);
  }

  /** Polls once, and runs the handler if there is a job. */
  void next() throws IOException {
    if (System.nanoTime() - lastUsedNanos > MAX_IDLE_NANOS) {
      connection.close();
      connection = RawConnection.open(server, Await.TIMEOUT);
    }
    String body =
        finishedLease == null
            ? "{\"wait_ms\":2000}"
            : "{\"wait_ms\":2000,\"accept\":\"" + finishedLease + "\"}";
    String head = "POST /queue/" + queue + "/take HTTP/1.1\r\nHost: localhost\r\nContent-Length: ";
    connection.send((head + body.length() + "\r\n\r\n" + body).getBytes(StandardCharsets.UTF_8));
    var response =
        connection.read().orElseThrow(() -> new IOException("the connection was closed"));
    if (response.status() != 200) {
      throw new IOException("a take failed: " + response);
    }
    lastUsedNanos = System.nanoTime();
    finishedLease = null;
    for (JsonNode job : Api.parse(response.text()).path("events")) {
      workers.handle(job.path("value").toString());
      finishedLease = job.path("lease").asString();
    }
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
