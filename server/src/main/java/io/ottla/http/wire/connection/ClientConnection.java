package io.ottla.http.wire.connection;

import io.ottla.platform.memory.Claimant;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.IdleTimeout;

/**
 * A client's connection, from its acceptance to its close. Thread-safe; compared by identity.
 *
 * <p>A connection is unauthenticated until {@link #setOwner} is called for one of its requests. A
 * proxy may send the requests of several principals on it, and the latest one is the owner.
 */
public final class ClientConnection {
  private final EndPoint socket;
  private final InetSocketAddress address;
  private final boolean isForwarded;
  private final AtomicBoolean hasRequest = new AtomicBoolean();
  private volatile List<X509Certificate> certificates = List.of();
  private volatile Claimant owner = Claimant.UNAUTHENTICATED;
  private volatile boolean overQuota;

  /** A Jetty end point that is not layered on another one. */
  public interface Carrier extends EndPoint {
    /** Returns the connection that this end point carries. */
    ClientConnection clientConnection();
  }

  /**
   * Creates an unauthenticated connection.
   *
   * @param address the client's address, also if another node forwards its requests
   * @param isForwarded whether another node forwards the requests. That node has checked their host
   *     and origin, and enforces the limit on connections per address
   */
  public ClientConnection(EndPoint socket, InetSocketAddress address, boolean isForwarded) {
    this.socket = socket;
    this.address = address;
    this.isForwarded = isForwarded;
  }

  /** Returns the connection of an end point, which may be layered on TLS. */
  public static ClientConnection of(EndPoint endPoint) {
    return endPoint instanceof EndPoint.Wrapper layer
        ? of(layer.unwrap())
        : ((Carrier) endPoint).clientConnection();
  }

  /** Returns the client's address. */
  public InetSocketAddress address() {
    return address;
  }

  /** Returns this server's address, or empty if the connection is closed or forwarded. */
  public Optional<InetSocketAddress> localAddress() {
    return socket.getLocalSocketAddress() instanceof InetSocketAddress local && !isForwarded
        ? Optional.of(local)
        : Optional.empty();
  }

  public boolean isForwarded() {
    return isForwarded;
  }

  /** Returns the client's certificate chain, leaf first. It is empty if none was presented. */
  public List<X509Certificate> certificates() {
    return certificates;
  }

  /** Sets the certificate chain, before the first request. */
  public void setCertificates(List<X509Certificate> chain) {
    certificates = List.copyOf(chain);
  }

  /** Returns the owner of the latest authenticated request, or else the unauthenticated clients. */
  public Claimant owner() {
    return owner;
  }

  /** Records that a request has been authenticated. */
  public void setOwner(Claimant claimant) {
    owner = claimant;
  }

  /** Returns whether the connection exceeds its address's limit, and only gets an error. */
  public boolean isOverQuota() {
    return overQuota;
  }

  /** Marks the connection as exceeding its address's limit, before the first request. */
  public void markOverQuota() {
    overQuota = true;
  }

  /** Returns whether a request uses the connection's own allowance. HTTP/2 can carry more. */
  public AtomicBoolean hasRequest() {
    return hasRequest;
  }

  /** Returns the time since the last traffic, or zero during a request. */
  public Duration idleTime() {
    return !hasRequest.get() && socket instanceof IdleTimeout timer
        ? Duration.ofMillis(timer.getIdleFor())
        : Duration.ZERO;
  }

  public boolean isOpen() {
    return socket.isOpen();
  }

  /** Closes the connection without blocking, and fails all its reads and writes. */
  public void close() {
    socket.close();
  }
}
