package org.apache.ratis.server.impl;

import java.util.Objects;
import java.util.function.Function;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * The timeouts of a replica. The Ratis class of this name reads them once. This replacement follows
 * changes to the election timeouts in the server's properties, as Ratis itself does for the first
 * election. Thread-safe.
 */
class DivisionPropertiesImpl implements DivisionProperties {
  private final CachedTimeout minTimeout;
  private final CachedTimeout maxTimeout;
  private final TimeDuration sleepTime;
  private final TimeDuration slownessTimeout;

  DivisionPropertiesImpl(RaftProperties properties) {
    this.minTimeout = new CachedTimeout(properties, Rpc.TIMEOUT_MIN_KEY, Rpc::timeoutMin);
    this.maxTimeout = new CachedTimeout(properties, Rpc.TIMEOUT_MAX_KEY, Rpc::timeoutMax);
    this.sleepTime = Rpc.sleepTime(properties);
    this.slownessTimeout = Rpc.slownessTimeout(properties);
  }

  @Override
  public TimeDuration minRpcTimeout() {
    return minTimeout.get();
  }

  @Override
  public TimeDuration maxRpcTimeout() {
    return maxTimeout.get();
  }

  @Override
  public TimeDuration rpcSleepTime() {
    return sleepTime;
  }

  @Override
  public TimeDuration rpcSlownessTimeout() {
    return slownessTimeout;
  }

  /** Parses a property only when it has changed, because a leader reads it for every commit. */
  private static final class CachedTimeout {
    private final RaftProperties properties;
    private final String key;
    private final Function<RaftProperties, TimeDuration> parser;
    private volatile @Nullable Parsed cached;

    private record Parsed(@Nullable String text, TimeDuration value) {}

    CachedTimeout(
        RaftProperties properties, String key, Function<RaftProperties, TimeDuration> parser) {
      this.properties = properties;
      this.key = key;
      this.parser = parser;
    }

    TimeDuration get() {
      String text = properties.getRaw(key);
      Parsed parsed = cached;
      if (parsed == null || !Objects.equals(parsed.text(), text)) {
        parsed = new Parsed(text, parser.apply(properties));
        cached = parsed;
      }
      return parsed.value();
    }
  }
}
