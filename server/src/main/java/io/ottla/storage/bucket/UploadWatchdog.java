package io.ottla.storage.bucket;

import io.ottla.platform.concurrent.Uninterruptibles;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.Abortable;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;

/**
 * Ends an upload that has stopped reading its body, since socket writes have no timeout. The SDK
 * can only limit the duration of a whole call, which would rule out every connection below some
 * rate. Single use; thread-safe.
 */
final class UploadWatchdog {
  private static final ScopedValue<UploadWatchdog> CURRENT = ScopedValue.newInstance();

  private final Duration timeout;
  private final CountDownLatch ended = new CountDownLatch(1);

  /** Set by the end of the upload or by its timeout, whichever comes first. */
  private final AtomicBoolean isDecided = new AtomicBoolean();

  private volatile long lastProgressNanos;
  private volatile Abortable request = () -> {};

  /** Tells the watchdog of the calling thread, if any, about each request. Thread-safe. */
  record WatchedClient(SdkHttpClient client) implements SdkHttpClient {
    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
      ExecutableHttpRequest prepared = client.prepareRequest(request);
      if (CURRENT.isBound()) {
        CURRENT.get().request = prepared;
      }
      return prepared;
    }

    @Override
    public String clientName() {
      return client.clientName();
    }

    @Override
    public void close() {
      client.close();
    }
  }

  /** Creates a watchdog that allows this much time before, between and after the reads. */
  UploadWatchdog(Duration timeout) {
    this.timeout = timeout;
  }

  /** Returns a stream whose reads count as progress. */
  InputStream watch(InputStream body) {
    return new FilterInputStream(body) {
      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        int count = super.read(target, offset, length);
        lastProgressNanos = System.nanoTime();
        return count;
      }
    };
  }

  /**
   * Runs an upload through a {@link WatchedClient}. Only for {@link StoreThreads}, because a
   * timeout interrupts the thread, as those of the SDK do.
   */
  <T> T run(StoreThreads.Task<T> upload) throws IOException {
    Thread uploader = Thread.currentThread();
    lastProgressNanos = System.nanoTime();
    Thread watcher = Thread.ofVirtual().name("upload-watchdog").start(() -> abortIfIdle(uploader));
    try {
      return ScopedValue.where(CURRENT, this).call(upload::run);
    } catch (IOException | RuntimeException e) {
      if (isDecided.get()) {
        throw SdkClientException.create("no progress for " + timeout.toMillis() + " ms", e);
      }
      throw e;
    } finally {
      ended.countDown();
      if (isDecided.getAndSet(true)) {
        Uninterruptibles.await(() -> watcher.join());
        var _ = Thread.interrupted();
      }
    }
  }

  private void abortIfIdle(Thread uploader) {
    try {
      for (long nanos = remainingNanos(); nanos > 0; nanos = remainingNanos()) {
        if (ended.await(nanos, TimeUnit.NANOSECONDS)) {
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (!isDecided.getAndSet(true)) {
      uploader.interrupt(); // The SDK then makes no further attempt.
      request.abort();
    }
  }

  private long remainingNanos() {
    return lastProgressNanos + timeout.toNanos() - System.nanoTime();
  }
}
