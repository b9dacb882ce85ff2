package io.ottla.client.consumer;

import io.ottla.client.ServerAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The configuration of an {@link OttlaConsumer}. Immutable. */
public final class ConsumerConfig {
  final ServerAddress server;
  final @Nullable String cluster;
  final @Nullable String group;
  final @Nullable String clientId;
  final boolean autoCommit;
  final String autoOffsetReset;
  final Duration sessionTimeout;
  final Duration maxPollInterval;
  final int maxPollRecords;

  private ConsumerConfig(Builder builder) {
    server = builder.server;
    cluster = builder.cluster;
    group = builder.group;
    clientId = builder.clientId;
    autoCommit = builder.autoCommit;
    autoOffsetReset = builder.autoOffsetReset;
    sessionTimeout = builder.sessionTimeout;
    maxPollInterval = builder.maxPollInterval;
    maxPollRecords = builder.maxPollRecords;
    check(
        sessionTimeout.toSeconds() >= 1 && sessionTimeout.toHours() < 1,
        "sessionTimeout",
        sessionTimeout);
    check(maxPollInterval.toMillis() > 0, "maxPollInterval", maxPollInterval);
    check(maxPollRecords > 0 && maxPollRecords <= 100_000, "maxPollRecords", maxPollRecords);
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
    private @Nullable String group;
    private @Nullable String clientId;
    private boolean autoCommit = true;
    private String autoOffsetReset = "earliest";
    private Duration sessionTimeout = Duration.ofSeconds(45);
    private Duration maxPollInterval = Duration.ofMinutes(5);
    private int maxPollRecords = 500;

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
     * Names the group whose members share the partitions.
     *
     * @param group null (the default) for a group of its own
     * @return this builder
     */
    public Builder group(@Nullable String group) {
      this.group = group;
      return this;
    }

    /**
     * Names this program in the list of the group's members.
     *
     * @param clientId a name for people, such as that of the host; null (the default) for none
     * @return this builder
     */
    public Builder clientId(@Nullable String clientId) {
      this.clientId = clientId;
      return this;
    }

    /**
     * Sets whether polls commit the records of earlier polls, about once a second.
     *
     * @param autoCommit true by default
     * @return this builder
     */
    public Builder autoCommit(boolean autoCommit) {
      this.autoCommit = autoCommit;
      return this;
    }

    /**
     * Sets the start of a group without a commit.
     *
     * @param autoOffsetReset earliest (the default), latest, milliseconds since 1970 or an ISO time
     * @return this builder
     */
    public Builder autoOffsetReset(String autoOffsetReset) {
      this.autoOffsetReset = autoOffsetReset;
      return this;
    }

    /**
     * Sets the time after which a silent consumer loses its partitions.
     *
     * @param sessionTimeout at least 1 s and less than an hour; 45 s by default
     * @return this builder
     */
    public Builder sessionTimeout(Duration sessionTimeout) {
      this.sessionTimeout = sessionTimeout;
      return this;
    }

    /**
     * Sets the time after a poll at which heartbeats end, so that a stuck program falls silent.
     *
     * @param maxPollInterval at least 1 ms; 5 minutes by default
     * @return this builder
     */
    public Builder maxPollInterval(Duration maxPollInterval) {
      this.maxPollInterval = maxPollInterval;
      return this;
    }

    /**
     * Limits the records of a poll, which also ends at about 1 MiB.
     *
     * @param maxPollRecords 1 to 100,000; 500 by default
     * @return this builder
     */
    public Builder maxPollRecords(int maxPollRecords) {
      this.maxPollRecords = maxPollRecords;
      return this;
    }

    /**
     * {@return the configuration}
     *
     * @throws IllegalArgumentException if a setting is out of range
     */
    public ConsumerConfig build() {
      return new ConsumerConfig(this);
    }
  }
}
