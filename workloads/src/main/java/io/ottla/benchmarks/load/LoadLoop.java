package io.ottla.benchmarks.load;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Drives all connections of a scenario. Uses one selector thread, to leave as much CPU as possible
 * to the server on the same machine.
 *
 * <p>The load is closed-loop: a connection sends its next request when the previous response
 * arrives, so a slow server receives fewer requests instead of building a backlog.
 */
public final class LoadLoop {
  private static final int READ_BUFFER_BYTES = 65_536;

  private final InetSocketAddress address;
  private final RequestRing requests;
  private final Scenario scenario;

  public LoadLoop(InetSocketAddress address, RequestRing requests, Scenario scenario) {
    this.address = address;
    this.requests = requests;
    this.scenario = scenario;
  }

  /** Runs for the warm-up and measurement periods, and then waits for outstanding responses. */
  public LoadResult run(Duration warmUp, Duration duration) throws IOException {
    List<LoadConnection> connections = new ArrayList<>();
    try (Selector selector = Selector.open()) {
      for (int i = 0; i < scenario.connections(); i++) {
        connections.add(LoadConnection.open(address, selector));
      }
      long startNanos = System.nanoTime();
      LoadResult result =
          new LoadResult(startNanos + warmUp.toNanos(), duration, scenario.eventsPerRequest());
      for (LoadConnection connection : connections) {
        connection.send(requests.next());
      }
      drive(selector, result);
      return result;
    } finally {
      for (LoadConnection connection : connections) {
        connection.close();
      }
    }
  }

  private void drive(Selector selector, LoadResult result) throws IOException {
    byte[] buffer = new byte[READ_BUFFER_BYTES];
    int inFlight = scenario.connections();
    while (inFlight > 0) {
      if (selector.select(LoadResult.RESPONSE_TIMEOUT.toMillis()) == 0) {
        throw new IOException("no response within " + LoadResult.RESPONSE_TIMEOUT);
      }
      for (SelectionKey key : selector.selectedKeys()) {
        LoadConnection connection = (LoadConnection) key.attachment();
        if (key.isWritable()) {
          connection.write();
        }
        if (!key.isReadable() || !connection.read(buffer)) {
          continue;
        }
        long nowNanos = System.nanoTime();
        result.recordResponse(connection.status(), connection.sentNanos(), nowNanos);
        if (result.isFinished(nowNanos)) {
          inFlight--;
        } else {
          connection.send(requests.next());
        }
      }
      selector.selectedKeys().clear();
    }
  }
}
