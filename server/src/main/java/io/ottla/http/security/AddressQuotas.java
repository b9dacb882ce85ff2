package io.ottla.http.security;

import io.ottla.http.problem.Problem;
import io.ottla.security.authentication.ClientSubnet;
import io.ottla.security.authentication.PerOwnerLimiter;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts what the clients of each address have at once, and keeps each address within its share.
 * The addresses of an IPv6 network count together. Thread-safe.
 */
public final class AddressQuotas {
  private final String code;
  private final String things;
  private final AddressLimit limit;
  private final PerOwnerLimiter<ClientSubnet> shares = new PerOwnerLimiter<>();

  /**
   * Creates a count of nothing.
   *
   * @param code the code of a refusal, such as {@code too_many_connections}
   * @param things the name of what is counted, such as {@code connections}
   */
  public AddressQuotas(String code, String things, AddressLimit limit) {
    this.code = code;
    this.things = things;
    this.limit = limit;
  }

  /**
   * Counts one more of a client's.
   *
   * @return whether the client's address may have it. If so, {@link #leave} has to be called at its
   *     end
   */
  public boolean enter(@Nullable SocketAddress client) {
    return !(client instanceof InetSocketAddress address)
        || !limit.holdsFor(address.getAddress())
        || shares.tryAcquire(ClientSubnet.of(address.getAddress()), limit.most());
  }

  /** Counts one less of a client's. */
  public void leave(@Nullable SocketAddress client) {
    if (client instanceof InetSocketAddress address && limit.holdsFor(address.getAddress())) {
      shares.release(ClientSubnet.of(address.getAddress()));
    }
  }

  /** The answer to a client whose address has its share already. */
  public Problem refusal() {
    return new Problem(
        429,
        code,
        true,
        "An address may have at most " + limit.most() + " " + things + " here.",
        Map.of());
  }
}
