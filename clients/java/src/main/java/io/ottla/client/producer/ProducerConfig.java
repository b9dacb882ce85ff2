package io.ottla.client.producer;

import io.ottla.client.ServerAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The configuration of an {@link OttlaProducer}. Immutable. */
public final class ProducerConfig {
  /** The compression of the requests' bodies. */
  public enum Compression {
    /** Bodies are sent as they are. */
    NONE,
    /** Bodies of 1 KiB and more are compressed with gzip. */
    GZIP
  }

  /** All records of a request may go to one partition, of which the server accepts 3.5 MiB. */
  private static final int MAX_BYTES = 3 * 1024 * 1024;

  final ServerAddress server;
  final @Nullable String cluster;
  final String clientId;
  final Duration linger;
  final int maxRequestSize;
  final long bufferMemory;
  final Duration maxBlock;
  final Compression compression;
  final Duration deliveryTimeout;
  final Duration retryBackoff;
  final boolean enableIdempotence;

  private ProducerConfig(Builder builder) {
    server = builder.server;
    cluster = builder.cluster;
    clientId = builder.clientId;
    linger = builder.linger;
    maxRequestSize = builder.maxRequestSize;
    bufferMemory = builder.bufferMemory;
    maxBlock = builder.maxBlock;
    compression = builder.compression;
    deliveryTimeout = builder.deliveryTimeout;
    retryBackoff = builder.retryBackoff;
    enableIdempotence = builder.enableIdempotence;
    check(!linger.isNegative(), "linger", linger);
    check(maxRequestSize > 0 && maxRequestSize <= MAX_BYTES, "maxRequestSize", maxRequestSize);
    check(bufferMemory > 0, "bufferMemory", bufferMemory);
    check(!maxBlock.isNegative(), "maxBlock", maxBlock);
    check(deliveryTimeout.toMillis() > 0, "deliveryTimeout", deliveryTimeout);
    check(!retryBackoff.isNegative(), "retryBackoff", retryBackoff);
  }

  private static void check(boolean ok, String name, Object value) {
    if (!ok) {
      throw new IllegalArgumentException(name + " is out of range: " + value);
    }
  }

  /**
   * {@return a builder with the defaults}
   *
   * @param url the server's URL, or the URLs of several nodes with commas between
   */
  public static Builder builder(String url) {
    return builder(ServerAddress.of(url));
  }

  /**
   * {@return a builder with the defaults}
   *
   * @param server the server's URL with credentials for it
   */
  public static Builder builder(ServerAddress server) {
    return new Builder(server);
  }

  /** A builder of a configuration. One owner at a time. */
  public static final class Builder {
    private final ServerAddress server;
    private @Nullable String cluster;
    private String clientId = "java-client";
    private Duration linger = Duration.ofMillis(5);
    private int maxRequestSize = MAX_BYTES;
    private long bufferMemory = 32L * 1024 * 1024;
    private Duration maxBlock = Duration.ofMinutes(1);
    private Compression compression = Compression.GZIP;
    private Duration deliveryTimeout = Duration.ofMinutes(2);
    private Duration retryBackoff = Duration.ofMillis(100);
    private boolean enableIdempotence = true;

    private Builder(ServerAddress server) {
      this.server = server;
    }

    /**
     * Names the cluster.
     *
     * @param cluster null (the default) if a topic's name is enough
     * @return this builder
     */
    public Builder cluster(@Nullable String cluster) {
      this.cluster = cluster;
      return this;
    }

    /**
     * Names this program in the server's list of producers.
     *
     * @param clientId a name for people; {@code java-client} by default
     * @return this builder
     */
    public Builder clientId(String clientId) {
      this.clientId = clientId;
      return this;
    }

    /**
     * Sets the time that a record waits for others to be sent with it.
     *
     * @param linger zero or more; 5 ms by default
     * @return this builder
     */
    public Builder linger(Duration linger) {
      this.linger = linger;
      return this;
    }

    /**
     * Limits the encoded records of one request. A full request does not linger.
     *
     * @param maxRequestSize bytes before compression; at most 3 MiB, which is the default
     * @return this builder
     */
    public Builder maxRequestSize(int maxRequestSize) {
      this.maxRequestSize = maxRequestSize;
      return this;
    }

    /**
     * Limits the encoded records that wait or are under way.
     *
     * @param bufferMemory bytes; 32 MiB by default
     * @return this builder
     */
    public Builder bufferMemory(long bufferMemory) {
      this.bufferMemory = bufferMemory;
      return this;
    }

    /**
     * Limits the time that {@code send} blocks while the buffer is full.
     *
     * @param maxBlock zero or more; 60 s by default
     * @return this builder
     */
    public Builder maxBlock(Duration maxBlock) {
      this.maxBlock = maxBlock;
      return this;
    }

    /**
     * Chooses the compression of requests.
     *
     * @param compression gzip by default
     * @return this builder
     */
    public Builder compression(Compression compression) {
      this.compression = compression;
      return this;
    }

    /**
     * Sets the time after {@code send} from which a record is no longer retried.
     *
     * @param deliveryTimeout at least 1 ms; 120 s by default
     * @return this builder
     */
    public Builder deliveryTimeout(Duration deliveryTimeout) {
      this.deliveryTimeout = deliveryTimeout;
      return this;
    }

    /**
     * Sets the pause before the first retry. Later pauses double, up to ten times as long.
     *
     * @param retryBackoff zero or more; 100 ms by default
     * @return this builder
     */
    public Builder retryBackoff(Duration retryBackoff) {
      this.retryBackoff = retryBackoff;
      return this;
    }

    /**
     * Sets whether requests are numbered, which makes retries of records without an id safe.
     *
     * @param enableIdempotence true by default; if false, such a record fails when its answer is
     *     lost
     * @return this builder
     */
    public Builder enableIdempotence(boolean enableIdempotence) {
      this.enableIdempotence = enableIdempotence;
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
