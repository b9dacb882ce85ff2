package io.ottla.http.security;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.security.authentication.ClientSubnet;
import io.ottla.security.authentication.PerOwnerLimiter;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Enforces an {@link AddressLimit} by counting concurrent connections or streams per client
 * address. IPv6 addresses are counted per subnet. Thread-safe.
 *
 * <p>An <em>address</em> is a single IPv4 address or an IPv6 {@code /64} network. With TLS, a
 * connection above the limit is closed without a response, and so is one whose handshake exceeds
 * {@code limits.request_timeout}.
 */
public final class AddressQuotas {
  private final ErrorCode errorCode;
  private final String resourceName;
  private final AddressLimit limit;
  private final PerOwnerLimiter<ClientSubnet> counts = new PerOwnerLimiter<>();

  /**
   * Creates an instance with all counts at zero.
   *
   * @param errorCode the error code if the quota is exceeded
   * @param resourceName the plural name of the resource, such as {@code connections}
   */
  public AddressQuotas(ErrorCode errorCode, String resourceName, AddressLimit limit) {
    this.errorCode = errorCode;
    this.resourceName = resourceName;
    this.limit = limit;
  }

  /**
   * Tries to acquire one unit of the quota of the client's address. Does not block.
   *
   * @return true on success, in which case the caller must later call {@link #release}
   */
  public boolean tryAcquire(@Nullable SocketAddress client) {
    return !(client instanceof InetSocketAddress address)
        || !limit.appliesTo(address.getAddress())
        || counts.tryAcquire(ClientSubnet.of(address.getAddress()), limit.max());
  }

  /** Releases a unit acquired with {@link #tryAcquire}. */
  public void release(@Nullable SocketAddress client) {
    if (client instanceof InetSocketAddress address && limit.appliesTo(address.getAddress())) {
      counts.release(ClientSubnet.of(address.getAddress()));
    }
  }

  /** Returns the 429 error for a client whose address has exhausted its quota. */
  public ServiceError quotaExceeded() {
    return ServiceError.of(
        errorCode,
        "The limit of %d %s per client address has been reached."
            .formatted(limit.max(), resourceName));
  }
}
