package io.ottla.client.consumer;

import io.ottla.client.ServerAddress;
import io.ottla.client.Stable;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The configuration of an {@link OttlaConsumer}. Immutable. */
@Stable
public final class ConsumerConfig {
  final ServerAddress server;
  final @Nullable String cluster;
  final @Nullable String group;
  final @Nullable String clientId;
  final @Nullable String filter;
  final boolean raw;
  final boolean autoCommit;
  final String autoOffsetReset;
  final Duration sessionTimeout;
  final Duration heartbeatInterval;
  final Duration commitInterval;
  final Duration maxPollInterval;
  final int maxPollRecords;
  final LongSupplier clockNanos;

  private ConsumerConfig(Builder builder) {
    server = builder.server;
    cluster = builder.cluster;
    group = builder.group;
    clientId = builder.clientId;
    filter = builder.filter;
    raw = builder.raw;
    autoCommit = builder.autoCommit;
    autoOffsetReset = builder.autoOffsetReset;
    sessionTimeout = builder.sessionTimeout;
    heartbeatInterval =
        Collections.min(List.of(sessionTimeout.dividedBy(3), builder.heartbeatInterval));
    commitInterval = heartbeatInterval.dividedBy(3);
    maxPollInterval = builder.maxPollInterval;
    maxPollRecords = builder.maxPollRecords;
    clockNanos = builder.clockNanos;
    checkRange(
        sessionTimeout.toSeconds() >= 1 && sessionTimeout.toHours() < 1,
        "sessionTimeout",
        sessionTimeout);
    checkRange(maxPollInterval.toMillis() > 0, "maxPollInterval", maxPollInterval);
    checkRange(maxPollRecords > 0 && maxPollRecords <= 100_000, "maxPollRecords", maxPollRecords);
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

  /** Builds a {@link ConsumerConfig}. Not thread-safe. */
  public static final class Builder {
    private final ServerAddress server;
    private @Nullable String cluster;
    private @Nullable String group;
    private @Nullable String clientId;
    private @Nullable String filter;
    private boolean raw;
    private boolean autoCommit = true;
    private String autoOffsetReset = "earliest";
    private Duration sessionTimeout = GroupSession.DEFAULT_TIMEOUT;
    private Duration heartbeatInterval = GroupSession.MAX_HEARTBEAT_INTERVAL;
    private Duration maxPollInterval = Duration.ofMinutes(5);
    private int maxPollRecords = 500;
    private LongSupplier clockNanos = System::nanoTime;

    private Builder(ServerAddress server) {
      this.server = server;
    }

    /**
     * Lets a test change how often heartbeats are sent, and commits, of which there are three times
     * as many.
     */
    Builder heartbeatInterval(Duration interval) {
      heartbeatInterval = interval;
      return this;
    }

    /** Lets a test control how long the application seems to take for a page. */
    Builder clockNanos(LongSupplier clock) {
      clockNanos = clock;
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
     * Sets the consumer group, among whose members the partitions are divided.
     *
     * @param group the group name; null (the default) for a group with only this consumer
     * @return this builder
     */
    public Builder group(@Nullable String group) {
      this.group = group;
      return this;
    }

    /**
     * Sets the client id shown in the group's member list.
     *
     * @param clientId a human-readable name, such as the host name; null (the default) for none
     * @return this builder
     */
    public Builder clientId(@Nullable String clientId) {
      this.clientId = clientId;
      return this;
    }

    /**
     * Sets a filter, which all members of a group must share. Commits also cover the records that
     * it skips.
     *
     * @param filter a CEL expression, as described in {@code docs/events/filters.md}; null (the
     *     default) for all records
     * @return this builder
     */
    public Builder filter(@Nullable String filter) {
      this.filter = filter;
      return this;
    }

    /**
     * Sets whether values with a schema id are returned as stored, instead of as JSON.
     *
     * @param raw false by default
     * @return this builder
     */
    public Builder raw(boolean raw) {
      this.raw = raw;
      return this;
    }

    /**
     * Sets whether a poll confirms the previously returned records, which are then committed about
     * once per second.
     *
     * @param autoCommit true by default
     * @return this builder
     */
    public Builder autoCommit(boolean autoCommit) {
      this.autoCommit = autoCommit;
      return this;
    }

    /**
     * Sets where to start if the group has no committed offset.
     *
     * @param autoOffsetReset {@code earliest} (the default), {@code latest}, epoch milliseconds or
     *     an ISO 8601 time
     * @return this builder
     */
    public Builder autoOffsetReset(String autoOffsetReset) {
      this.autoOffsetReset = autoOffsetReset;
      return this;
    }

    /**
     * Sets how long a consumer keeps its partitions without a heartbeat or poll.
     *
     * @param sessionTimeout at least 1 s and less than an hour; 45 s by default
     * @return this builder
     */
    public Builder sessionTimeout(Duration sessionTimeout) {
      this.sessionTimeout = sessionTimeout;
      return this;
    }

    /**
     * Sets the maximum time between polls. After that, heartbeats stop, so that a stuck
     * application's session expires.
     *
     * @param maxPollInterval at least 1 ms; 5 minutes by default
     * @return this builder
     */
    public Builder maxPollInterval(Duration maxPollInterval) {
      this.maxPollInterval = maxPollInterval;
      return this;
    }

    /**
     * Sets the maximum number of records per poll or batch, which is also limited to about 1 MiB.
     * With {@link #autoCommit}, the consumer fetches more at a time if the application is fast.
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
