package io.ottla.client.producer;

import io.ottla.client.ServerAddress;
import io.ottla.client.Stable;
import io.ottla.client.wire.Retries;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The configuration of an {@link OttlaProducer}. Immutable. */
@Stable
public final class ProducerConfig {
  private static final System.Logger LOG = System.getLogger(OttlaProducer.class.getName());

  /** The compression of request bodies. */
  public enum Compression {
    /** No compression. */
    NONE,
    /** Bodies of 1 KiB and more are compressed with gzip, unless they have few repetitions. */
    GZIP
  }

  /**
   * The server accepts 3.5 MiB per partition and request, and all records of a request may go to
   * one partition.
   */
  private static final int MAX_REQUEST_BYTES = 3 * 1024 * 1024;

  final ServerAddress server;
  final @Nullable String cluster;
  final Duration linger;
  final int maxRequestSize;
  final long bufferMemory;
  final Duration maxBlock;
  final Compression compression;
  final Duration deliveryTimeout;

  /** Only the default timeout of a transaction starts again at the limit on producers. */
  final boolean hasDefaultDeliveryTimeout;

  final Duration retryBackoff;
  final boolean enableIdempotence;
  final LongSupplier deliveryClock;
  final BiConsumer<String, @Nullable Throwable> warnings;

  private ProducerConfig(Builder builder) {
    server = builder.server;
    cluster = builder.cluster;
    linger = builder.linger;
    maxRequestSize = builder.maxRequestSize;
    bufferMemory = builder.bufferMemory;
    maxBlock = builder.maxBlock;
    compression = builder.compression;
    deliveryTimeout = builder.deliveryTimeout;
    hasDefaultDeliveryTimeout = builder.hasDefaultDeliveryTimeout;
    retryBackoff = builder.retryBackoff;
    enableIdempotence = builder.enableIdempotence;
    deliveryClock = builder.deliveryClock;
    warnings = builder.warnings;
    checkRange(!linger.isNegative(), "linger", linger);
    checkRange(
        maxRequestSize > 0 && maxRequestSize <= MAX_REQUEST_BYTES,
        "maxRequestSize",
        maxRequestSize);
    checkRange(bufferMemory > 0, "bufferMemory", bufferMemory);
    checkRange(!maxBlock.isNegative(), "maxBlock", maxBlock);
    checkRange(deliveryTimeout.toMillis() > 0, "deliveryTimeout", deliveryTimeout);
    checkRange(!retryBackoff.isNegative(), "retryBackoff", retryBackoff);
  }

  void warn(String message) {
    warnings.accept(message, null);
  }

  private static void checkRange(boolean inRange, String name, Object value) {
    if (!inRange) {
      throw new IllegalArgumentException(name + " is out of range: " + value);
    }
  }

  /**
   * {@return a builder with the defaults}
   *
   * @param url the server URL, or a comma-separated list of node URLs
   */
  public static Builder builder(String url) {
    return builder(ServerAddress.of(url));
  }

  /**
   * {@return a builder with the defaults}
   *
   * @param server the server address and credentials
   */
  public static Builder builder(ServerAddress server) {
    return new Builder(server);
  }

  /** Builds a {@link ProducerConfig}. Not thread-safe. */
  public static final class Builder {
    private final ServerAddress server;
    private @Nullable String cluster;
    private Duration linger = Duration.ofMillis(5);
    private int maxRequestSize = MAX_REQUEST_BYTES;
    private long bufferMemory = 32L * 1024 * 1024;
    private Duration maxBlock = Duration.ofMinutes(1);
    private Compression compression = Compression.GZIP;
    private Duration deliveryTimeout = Retries.DEFAULT_TIMEOUT;
    private boolean hasDefaultDeliveryTimeout = true;
    private Duration retryBackoff = Duration.ofMillis(100);
    private boolean enableIdempotence = true;
    private LongSupplier deliveryClock = System::nanoTime;
    private BiConsumer<String, @Nullable Throwable> warnings =
        (message, failure) -> LOG.log(System.Logger.Level.WARNING, message, failure);

    private Builder(ServerAddress server) {
      this.server = server;
    }

    /** Lets a test expire the delivery timeout, with a clock ahead of {@link System#nanoTime}. */
    Builder deliveryClock(LongSupplier nanos) {
      deliveryClock = nanos;
      return this;
    }

    /** Lets a test replace the default delivery timeout with the one that it has set. */
    Builder timeoutAsDefault() {
      hasDefaultDeliveryTimeout = true;
      return this;
    }

    /**
     * Sets the cluster.
     *
     * @param cluster the cluster name; null to let the server choose
     * @return this builder
     */
    public Builder cluster(@Nullable String cluster) {
      this.cluster = cluster;
      return this;
    }

    /**
     * Sets how long to wait for more records before sending a batch.
     *
     * @param linger zero or more; 5 ms by default
     * @return this builder
     */
    public Builder linger(Duration linger) {
      this.linger = linger;
      return this;
    }

    /**
     * Sets the maximum size of the encoded records in one request. A full batch is sent without
     * lingering.
     *
     * @param maxRequestSize bytes before compression; at most 3 MiB, which is the default
     * @return this builder
     */
    public Builder maxRequestSize(int maxRequestSize) {
      this.maxRequestSize = maxRequestSize;
      return this;
    }

    /**
     * Sets the maximum total size of buffered and in-flight records.
     *
     * @param bufferMemory encoded size in bytes; 32 MiB by default
     * @return this builder
     */
    public Builder bufferMemory(long bufferMemory) {
      this.bufferMemory = bufferMemory;
      return this;
    }

    /**
     * Sets how long {@code send} may block while the buffer is full.
     *
     * @param maxBlock zero or more; 60 s by default
     * @return this builder
     */
    public Builder maxBlock(Duration maxBlock) {
      this.maxBlock = maxBlock;
      return this;
    }

    /**
     * Sets the compression of request bodies.
     *
     * @param compression gzip by default
     * @return this builder
     */
    public Builder compression(Compression compression) {
      this.compression = compression;
      return this;
    }

    /**
     * Sets how long a record is retried, measured from the call to {@code send}. For a transaction,
     * the default starts again after {@code too_many_producers}, unless it may have been committed.
     *
     * @param deliveryTimeout at least 1 ms; 120 s by default
     * @return this builder
     */
    public Builder deliveryTimeout(Duration deliveryTimeout) {
      this.deliveryTimeout = deliveryTimeout;
      hasDefaultDeliveryTimeout = false;
      return this;
    }

    /**
     * Sets the initial retry backoff. It doubles with each failure, up to ten times this value.
     *
     * @param retryBackoff zero or more; 100 ms by default
     * @return this builder
     */
    public Builder retryBackoff(Duration retryBackoff) {
      this.retryBackoff = retryBackoff;
      return this;
    }

    /**
     * Sets whether requests carry sequence numbers, which make it safe to retry records without an
     * id.
     *
     * @param enableIdempotence true by default; if false, such a record fails when the response is
     *     lost
     * @return this builder
     */
    public Builder enableIdempotence(boolean enableIdempotence) {
      this.enableIdempotence = enableIdempotence;
      return this;
    }

    /**
     * Redirects the warnings about retried requests, and about the first failed send with each
     * error code. By default, they go to the {@link System.Logger} named after {@link
     * OttlaProducer}.
     *
     * @param listener receives a message, and the error of a failed send or null. It is called on
     *     any thread, and must not throw
     * @return this builder
     */
    public Builder onWarning(BiConsumer<String, @Nullable Throwable> listener) {
      this.warnings = listener;
      return this;
    }

    /**
     * {@return the configuration}
     *
     * @throws IllegalArgumentException if a setting is out of range
     */
    public ProducerConfig build() {
      return new ProducerConfig(this);
    }
  }
}
