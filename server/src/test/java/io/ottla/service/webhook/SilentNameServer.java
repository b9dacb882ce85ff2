package io.ottla.service.webhook;

import io.ottla.platform.result.ServiceException;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Resolves every host to loopback, but those that end in {@code .silent} only once it is closed.
 */
public final class SilentNameServer implements AutoCloseable {
  private final CompletableFuture<Boolean> isClosed = new CompletableFuture<>();
  private final AtomicInteger silentLookups = new AtomicInteger();
  private final AtomicInteger rejectedLookups = new AtomicInteger();

  /** Returns a policy whose resolver runs the given number of lookups at a time. */
  public EndpointPolicy policy(int maxLookups) {
    var resolver = new PlatformThreadResolver(this::resolve, maxLookups);
    return new EndpointPolicy(
        true,
        List.of(),
        List.of(),
        host -> {
          try {
            return resolver.resolve(host);
          } catch (ServiceException e) {
            rejectedLookups.incrementAndGet();
            throw e;
          }
        });
  }

  private InetAddress[] resolve(String host) {
    if (host.endsWith(".silent")) {
      silentLookups.incrementAndGet();
      isClosed.join();
    }
    return new InetAddress[] {InetAddress.ofLiteral("127.0.0.1")};
  }

  /** Returns how many lookups of silent hosts have begun. */
  public int silentLookups() {
    return silentLookups.get();
  }

  /** Returns how many lookups the resolver has not begun, because it had too many. */
  public int rejectedLookups() {
    return rejectedLookups.get();
  }

  @Override
  public void close() {
    isClosed.complete(true);
  }
}
