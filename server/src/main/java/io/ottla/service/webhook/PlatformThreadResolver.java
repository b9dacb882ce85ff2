package io.ottla.service.webhook;

import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.FairShare;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves host names on platform threads. The system's resolver blocks in native code, so on a
 * virtual thread, a customer's unresponsive name server would occupy a carrier thread that all
 * requests need. Thread-safe.
 *
 * <p>A lookup cannot be cancelled, so it is charged to the {@linkplain Claimant#current current
 * claimant} until it ends. Concurrent lookups of one host share a thread, and an IP address needs
 * none.
 */
final class PlatformThreadResolver implements EndpointPolicy.Resolver {
  private static final Logger LOG = LoggerFactory.getLogger(PlatformThreadResolver.class);

  private static final int MAX_LOOKUPS = 1024;
  private static final long TIMEOUT_SECONDS = 10;
  private static final long WARNING_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final EndpointPolicy.Resolver delegate;
  private final Map<String, CompletableFuture<InetAddress[]>> lookups = new ConcurrentHashMap<>();

  /** Counts the running lookups, as one byte each. */
  private final MemoryPool running;

  private final Executor threads =
      Executors.newCachedThreadPool(Thread.ofPlatform().name("webhook-dns-", 0).daemon().factory());
  private volatile long nextWarningNanos = System.nanoTime();

  PlatformThreadResolver(EndpointPolicy.Resolver delegate) {
    this(delegate, MAX_LOOKUPS);
  }

  PlatformThreadResolver(EndpointPolicy.Resolver delegate, int maxLookups) {
    this.delegate = delegate;
    this.running = new MemoryPool(maxLookups);
  }

  /**
   * Blocks for up to ten seconds.
   *
   * @throws ServiceException {@code OVERLOADED} if the current claimant has used up its part of the
   *     threads. Unlike an {@link IOException}, this says nothing about the endpoint
   */
  @Override
  public InetAddress[] resolve(String host) throws IOException {
    try {
      return new InetAddress[] {InetAddress.ofLiteral(host)};
    } catch (IllegalArgumentException notAnAddress) {
      CompletableFuture<InetAddress[]> lookup = lookups.get(host);
      return await(lookup == null ? start(host) : lookup);
    }
  }

  private CompletableFuture<InetAddress[]> start(String host) {
    FairShare share = running.shareOf(Claimant.current());
    if (!share.tryReserve(1)) {
      warnOccasionally(share.claimant());
      throw new ServiceException(
          ErrorCode.OVERLOADED,
          "too many DNS lookups for this owner's webhooks are unfinished; retry the request");
    }
    var lookup = new CompletableFuture<InetAddress[]>();
    CompletableFuture<InetAddress[]> concurrent = lookups.putIfAbsent(host, lookup);
    if (concurrent != null) {
      share.release(1);
      return concurrent;
    }
    var _ =
        lookup.whenComplete((_, _) -> {
          lookups.remove(host);
          share.release(1);
        });
    threads.execute(() -> lookUp(host, lookup));
    return lookup;
  }

  private void warnOccasionally(Claimant claimant) {
    long nowNanos = System.nanoTime();
    if (nowNanos - nextWarningNanos >= 0) {
      nextWarningNanos = nowNanos + WARNING_INTERVAL_NANOS;
      LOG.warn("too many unfinished DNS lookups, webhooks wait: owner={}", claimant.owner());
    }
  }

  private static InetAddress[] await(CompletableFuture<InetAddress[]> lookup) throws IOException {
    try {
      return lookup.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw e.getCause() instanceof IOException cause
          ? cause
          : new IOException("the DNS lookup did not complete", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the DNS lookup was interrupted", e);
    }
  }

  private void lookUp(String host, CompletableFuture<InetAddress[]> result) {
    try {
      result.complete(delegate.resolve(host));
    } catch (IOException | RuntimeException e) {
      result.completeExceptionally(e);
    }
  }
}
