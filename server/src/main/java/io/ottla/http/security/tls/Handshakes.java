package io.ottla.http.security.tls;

import io.helidon.common.tls.Tls;
import io.ottla.http.security.AddressQuotas;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.security.tls.TlsIdentity;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends TLS handshakes that take too long. Helidon waits for ever for clients that connect and say
 * nothing, or too little. A handshake counts as a connection of its client's address. Thread-safe;
 * a thread of its own looks every second.
 */
public final class Handshakes implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Handshakes.class);
  private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

  private final AddressQuotas connections;
  private final Duration patience;
  private final RecurringTask watch = new RecurringTask("tls-handshakes", LOOK_EVERY, this::look);

  /** The handshakes by their threads. A handshake that fails stays here until the next look. */
  private final ConcurrentHashMap<Thread, Handshake> underWay = new ConcurrentHashMap<>();

  private record Handshake(Socket socket, @Nullable SocketAddress client, long sinceNanos) {}

  private Handshakes(AddressQuotas connections, Duration patience) {
    this.connections = connections;
    this.patience = patience;
  }

  /**
   * Begins to look.
   *
   * @param connections the count of the connections of each address
   * @param patience the time that a handshake may take
   */
  public static Handshakes start(AddressQuotas connections, Duration patience) {
    Handshakes handshakes = new Handshakes(connections, patience);
    handshakes.watch.start(Thread.ofPlatform().daemon());
    return handshakes;
  }

  /** Returns the settings of a listener with this identity, whose handshakes are timed here. */
  public Tls guard(TlsIdentity identity) {
    SSLParameters parameters = identity.parameters();
    return Tls.builder()
        .sslContext(new ListenerContext(identity.context(), parameters, this))
        .sslParameters(parameters)
        .build();
  }

  /**
   * Notes that the current thread begins a handshake.
   *
   * @throws IOException if the client's address has all its connections
   */
  void begin(Socket socket) throws IOException {
    SocketAddress client = socket.getRemoteSocketAddress();
    if (!connections.enter(client)) {
      forgetFailed(); // they may be counted still
      if (!connections.enter(client)) {
        throw new IOException("an address has too many connections: " + client);
      }
    }
    underWay.put(Thread.currentThread(), new Handshake(socket, client, System.nanoTime()));
  }

  /** Notes that the current thread's handshake, if it had one, is complete. */
  public void completed() {
    forget(Thread.currentThread());
  }

  private void forget(Thread thread) {
    Handshake handshake = underWay.remove(thread);
    if (handshake != null) {
      connections.leave(handshake.client());
    }
  }

  private void forgetFailed() {
    for (Thread thread : underWay.keySet()) {
      if (!thread.isAlive()) {
        forget(thread);
      }
    }
  }

  private void look() {
    forgetFailed();
    long nowNanos = System.nanoTime();
    for (Handshake handshake : underWay.values()) {
      if (nowNanos - handshake.sinceNanos() > patience.toNanos()) {
        end(handshake.socket());
      }
    }
  }

  /** Closes the connection of a handshake, whose thread then ends. */
  private static void end(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      LOG.debug("a late handshake could not be closed", e);
    }
  }

  @Override
  public void close() {
    watch.close();
  }
}
