package io.ottla.benchmarks.race;

import io.ottla.driver.Api;
import io.ottla.driver.RawConnection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/** An HTTP client with one blocking connection, and no threads of its own. Not thread-safe. */
final class PlainClient implements AutoCloseable {
  /** Less than the time after which the server closes an idle connection. */
  private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final InetSocketAddress server;
  private RawConnection connection;
  private long lastUsedNanos = System.nanoTime();

  PlainClient(InetSocketAddress server) throws IOException {
    this.server = server;
    this.connection = RawConnection.open(server, Await.TIMEOUT);
  }

  /** Sends a request with an ASCII body, and returns the response. Throws unless it succeeds. */
  JsonNode send(String methodAndPath, String body) throws IOException {
    if (System.nanoTime() - lastUsedNanos > MAX_IDLE_NANOS) {
      connection.close();
      connection = RawConnection.open(server, Await.TIMEOUT);
    }
    String head = methodAndPath + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: ";
    connection.send((head + body.length() + "\r\n\r\n" + body).getBytes(StandardCharsets.UTF_8));
    var response =
        connection.read().orElseThrow(() -> new IOException("the connection was closed"));
    if (response.status() / 100 != 2) {
      throw new IOException(methodAndPath + " failed: " + response);
    }
    lastUsedNanos = System.nanoTime();
    return Api.parse(response.text());
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
