package io.ottla.client.wire;

import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node for each attempt of a request, and the time that it has to connect. Thread-safe.
 *
 * <p>Each of several nodes first gets a short time, so that a dead one costs little. That time
 * includes the handshake of TLS, which a slow line or a busy machine may not finish in it. So if no
 * node could be reached, and one of them was too slow, each gets as long as a single server.
 */
final class Failover {
  private static final int UNAVAILABLE = 503;
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration QUICK_CONNECT_TIMEOUT = Duration.ofSeconds(2);

  private final List<String> urls;

  // Java sets the time to connect for a whole client. With one server, these two are the same.
  private final HttpClient patient;
  private final HttpClient quick;

  /** The index of the URL that answered last. */
  private final AtomicInteger current = new AtomicInteger();

  /** True if the patient client has reached the current node, and so has a connection to it. */
  private volatile boolean isPatient;

  /**
   * Creates the clients.
   *
   * @param urls the URLs of the deployment's nodes, at least one; any of them can answer
   * @param builder all settings of the clients but the time to connect
   */
  Failover(List<String> urls, HttpClient.Builder builder) {
    this.urls = urls;
    this.patient = builder.connectTimeout(CONNECT_TIMEOUT).build();
    this.quick = urls.size() == 1 ? patient : builder.connectTimeout(QUICK_CONNECT_TIMEOUT).build();
  }

  /** Returns the clients, which the caller closes at its own end. */
  List<HttpClient> clients() {
    return quick.equals(patient) ? List.of(patient) : List.of(quick, patient);
  }

  /** Returns the first attempt of a request. No further one begins after its timeout. */
  Attempt first(Duration timeout) {
    return new Attempt(
        isPatient ? patient : quick, 1, false, System.nanoTime() + timeout.toNanos());
  }

  /** One attempt to send a request to a node. Immutable. */
  final class Attempt {
    private final int node = current.get();
    private final HttpClient client;

    /** The number of nodes that this client has tried for the request, with this one. */
    private final int tried;

    private final boolean followsSlowNode;
    private final long deadlineNanos;

    private Attempt(HttpClient client, int tried, boolean followsSlowNode, long deadlineNanos) {
      this.client = client;
      this.tried = tried;
      this.followsSlowNode = followsSlowNode;
      this.deadlineNanos = deadlineNanos;
    }

    String url() {
      return urls.get(node);
    }

    HttpClient client() {
      return client;
    }

    /** Notes the node's answer. If the node cannot serve, the next request goes to another. */
    void answered(int status) {
      if (status == UNAVAILABLE) {
        moveOn();
      } else {
        isPatient = client.equals(patient);
      }
    }

    /**
     * Notes that no answer has come.
     *
     * @return the next attempt; null if there is none, or if the request may have been sent
     */
    @Nullable Attempt failed(Throwable cause) {
      moveOn();
      boolean isSlow = cause instanceof HttpConnectTimeoutException;
      boolean isUnsent = isSlow || cause instanceof ConnectException;
      if (!isUnsent || System.nanoTime() - deadlineNanos >= 0) {
        return null;
      }
      boolean wasAnySlow = isSlow || followsSlowNode;
      if (tried < urls.size()) {
        return new Attempt(client, tried + 1, wasAnySlow, deadlineNanos);
      }
      return wasAnySlow && !client.equals(patient)
          ? new Attempt(patient, 1, true, deadlineNanos)
          : null;
    }

    /** Lets the next request go to the next node, unless another thread has seen to it already. */
    private void moveOn() {
      if (current.compareAndSet(node, (node + 1) % urls.size())) {
        isPatient = false;
      }
    }
  }
}
