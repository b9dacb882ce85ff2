package io.ottla.service.webhook;

import java.io.IOException;
import java.net.InetAddress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Resolves host names on platform threads. The system's resolver blocks in native code, so on a
 * virtual thread, a customer's unresponsive name server would occupy a carrier thread that all
 * requests need. Concurrent lookups of one host share a thread. Thread-safe.
 */
final class PlatformThreadResolver implements EndpointPolicy.Resolver {
  private static final int MAX_THREADS = 1024;
  private static final long TIMEOUT_SECONDS = 10;
  private static final long KEEP_ALIVE_SECONDS = 10;

  private final EndpointPolicy.Resolver delegate;
  private final Map<String, CompletableFuture<InetAddress[]>> lookups = new ConcurrentHashMap<>();
  private final Executor threads =
      new ThreadPoolExecutor(
          0,
          MAX_THREADS,
          KEEP_ALIVE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Thread.ofPlatform().name("webhook-dns-", 0).daemon().factory());

  PlatformThreadResolver(EndpointPolicy.Resolver delegate) {
    this.delegate = delegate;
  }

  @Override
  public InetAddress[] resolve(String host) throws IOException {
    var lookup = new CompletableFuture<InetAddress[]>();
    CompletableFuture<InetAddress[]> running = lookups.putIfAbsent(host, lookup);
    if (running == null) {
      var _ = lookup.whenComplete((_, _) -> lookups.remove(host));
      try {
        threads.execute(() -> lookUp(host, lookup));
      } catch (RejectedExecutionException e) {
        lookup.completeExceptionally(e);
      }
    }
    try {
      return (running == null ? lookup : running).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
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
