package io.ottla.storage.bucket;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The view of a store for one long operation, such as a restore, which would lose its work if a
 * request failed. It repeats failed requests, and continues a broken download at the byte where it
 * ended. Thread-safe.
 *
 * <p>A request is attempted three times, and then for as long as the operation had run before that
 * request failed, up to ten minutes. A wrong setting thus fails at once, while hours of work
 * outlast an outage. A missing object and an unsuitable store are not retried.
 */
public final class RetryingStore implements ObjectStore {
  private static final int IMMEDIATE_ATTEMPTS = 3;
  private static final Duration MAX_RETRY_TIME = Duration.ofMinutes(10);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private final ObjectStore store;
  private final BooleanSupplier isCancelled;
  private final LongSupplier nanoTime;
  private final Sleeper sleeper;
  private final long startNanos;

  /** Lets time pass. */
  interface Sleeper {
    void sleep(Duration time) throws InterruptedException;
  }

  /**
   * Begins an operation.
   *
   * @param isCancelled ends the retries once it returns true; called from any thread
   */
  public RetryingStore(ObjectStore store, BooleanSupplier isCancelled) {
    this(store, isCancelled, System::nanoTime, Thread::sleep);
  }

  RetryingStore(
      ObjectStore store, BooleanSupplier isCancelled, LongSupplier nanoTime, Sleeper sleeper) {
    this.nanoTime = nanoTime;
    this.sleeper = sleeper;
    this.startNanos = nanoTime.getAsLong();
    this.store = store;
    this.isCancelled = isCancelled;
  }

  private <T> T retry(StoreThreads.Task<T> request) throws IOException {
    long deadlineNanos = 0;
    for (int attempt = 1; ; attempt++) {
      try {
        return request.run();
      } catch (BucketException e) {
        long nowNanos = nanoTime.getAsLong();
        if (attempt == 1) {
          deadlineNanos = nowNanos + Math.min(nowNanos - startNanos, MAX_RETRY_TIME.toNanos());
        }
        boolean mustWait = attempt >= IMMEDIATE_ATTEMPTS;
        if (e instanceof NoSuchObjectException
            || e instanceof UnsuitableStoreException
            || isCancelled.getAsBoolean()
            || (mustWait && deadlineNanos - nowNanos < RETRY_INTERVAL.toNanos())) {
          throw e;
        }
        if (mustWait) {
          pause();
        }
      }
    }
  }

  private void pause() throws InterruptedIOException {
    try {
      sleeper.sleep(RETRY_INTERVAL);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the bucket");
    }
  }

  @Override
  public boolean create(String key, Content content) throws IOException {
    return retry(() -> store.create(key, content));
  }

  @Override
  public void replace(String key, Content content) throws IOException {
    retry(() -> {
      store.replace(key, content);
      return key;
    });
  }

  @Override
  public InputStream open(String key) throws IOException {
    return new Download(key, retry(() -> store.open(key)), 0, OptionalLong.empty());
  }

  @Override
  public InputStream open(String key, long positionBytes, long lengthBytes) throws IOException {
    return new Download(
        key,
        retry(() -> store.open(key, positionBytes, lengthBytes)),
        positionBytes,
        OptionalLong.of(positionBytes + lengthBytes));
  }

  @Override
  public List<ObjectInfo> list(String prefix, String startAfter, int limit) throws IOException {
    return retry(() -> store.list(prefix, startAfter, limit));
  }

  @Override
  public List<String> listDirectories(String prefix) throws IOException {
    return retry(() -> store.listDirectories(prefix));
  }

  @Override
  public void delete(String key) throws IOException {
    retry(() -> {
      store.delete(key);
      return key;
    });
  }

  @Override
  public String location() {
    return store.location();
  }

  /** Does nothing, because the underlying store outlives the operation. */
  @Override
  public void close() {}

  /** Reads an object or a range, with a new request for the rest after each failure. */
  private final class Download extends BulkInputStream {
    private final String key;

    /** Null after a failure. */
    private @Nullable InputStream body;

    private long positionBytes;

    /** Exclusive. That of a whole object is looked up after the first failure. */
    private OptionalLong endBytes;

    Download(String key, InputStream body, long positionBytes, OptionalLong endBytes) {
      this.key = key;
      this.body = body;
      this.positionBytes = positionBytes;
      this.endBytes = endBytes;
    }

    @Override
    int readSome(byte[] target, int offset, int length) throws IOException {
      return retry(() -> {
        InputStream in = body == null ? openRest() : body;
        body = in;
        try {
          int count = in.read(target, offset, length);
          positionBytes += Math.max(0, count);
          return count;
        } catch (BucketException e) {
          body = null;
          try (in) {
            throw e;
          }
        }
      });
    }

    private InputStream openRest() throws IOException {
      if (endBytes.isEmpty()) {
        ObjectInfo object =
            store.list(key, "", 1).stream()
                .filter(first -> first.key().equals(key))
                .findAny()
                .orElseThrow(() -> new NoSuchObjectException(location(), key));
        endBytes = OptionalLong.of(object.sizeBytes());
      }
      long remainingBytes = endBytes.getAsLong() - positionBytes;
      return remainingBytes > 0
          ? store.open(key, positionBytes, remainingBytes)
          : InputStream.nullInputStream();
    }

    @Override
    public void close() throws IOException {
      if (body != null) {
        body.close();
      }
    }
  }
}
