package io.ottla.replication.transport;

import io.ottla.replication.api.ReplicationSettings;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The time-outs of one broker's elections, which grow while other machines answer slowly. With
 * fixed ones, votes that take longer never count, and a slow group has no leader at all. No
 * time-out matters for safety. One thread adjusts them; any thread may ask.
 *
 * <p>Ratis has no way to change them, so two of its fields are set by reflection. It reads the
 * shortest and the longest time one after the other, and fails if they are in the wrong order. So
 * the longest is set first, and never to less than the shortest was before.
 */
public final class ElectionTimes {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionTimes.class);

  /** The shortest time-out is at least this multiple of a slow answer. */
  private static final int ANSWERS = 3;

  /** The shortest time-out grows up to this multiple of the usual one. */
  private static final int MOST_STRETCH = 8;

  private final RaftBrokerConfig config;
  private final TimeoutRange usual;
  private final TimeoutRange usualFirst;
  private TimeoutRange now;
  private TimeoutRange first;
  private volatile int mostStretch = 1;

  /** The shortest and the longest time-out. */
  record TimeoutRange(long minMs, long maxMs) {
    static TimeoutRange of(Duration min, Duration max) {
      return new TimeoutRange(min.toMillis(), max.toMillis());
    }

    /** Returns the range that follows another one, if this is the usual one. */
    TimeoutRange after(TimeoutRange before, long neededMs) {
      long extraMs = Math.max(0, neededMs - minMs);
      return new TimeoutRange(minMs + extraMs, Math.max(maxMs + 2 * extraMs, before.minMs()));
    }
  }

  public ElectionTimes(RaftBrokerConfig config) {
    ReplicationSettings settings = config.settings();
    this.config = config;
    this.usual = TimeoutRange.of(settings.electionTimeoutMin(), settings.electionTimeoutMax());
    this.usualFirst =
        TimeoutRange.of(settings.firstElectionTimeoutMin(), settings.firstElectionTimeoutMax());
    this.now = usual;
    this.first = usualFirst;
  }

  /** Returns by which factor, rounded up, the longest time-out has ever exceeded the usual one. */
  public int mostStretch() {
    return mostStretch;
  }

  /** Gives the broker's replicas the time-outs that fit the recent answers. */
  public void adjust(List<RaftServer.Division> replicas) {
    long answerMs = config.network().answerTime().toMillis();
    long neededMs = Math.min(ANSWERS * answerMs, MOST_STRETCH * usual.minMs());
    TimeoutRange next = usual.after(now, neededMs);
    if (next.minMs() > usual.minMs() && now.minMs() == usual.minMs()) {
      LOG.warn(
          "machines answer slowly, so elections wait longer: cluster={} broker={} answerMs={}",
          config.network().clusterId(),
          config.brokerId(),
          answerMs);
    }
    now = next;
    first = usualFirst.after(first, neededMs);
    mostStretch = Math.max(mostStretch, (int) Math.ceilDiv(now.maxMs(), usual.maxMs()));
    replicas.forEach(this::giveTo);
  }

  private void giveTo(RaftServer.Division replica) {
    RaftProperties server = replica.getRaftServer().getProperties();
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(server, time(first.maxMs()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(server, time(first.minMs()));
    DivisionProperties own = replica.properties();
    if (own.minRpcTimeoutMs() != now.minMs() || own.maxRpcTimeoutMs() != now.maxMs()) {
      set(own, "rpcTimeoutMax", now.maxMs());
      set(own, "rpcTimeoutMin", now.minMs());
    }
  }

  private static void set(DivisionProperties properties, String name, long ms) {
    try {
      Field field = properties.getClass().getDeclaredField(name);
      field.setAccessible(true);
      field.set(properties, time(ms));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Ratis has no " + name + " to set", e);
    }
  }

  private static TimeDuration time(long ms) {
    return TimeDuration.valueOf(ms, TimeUnit.MILLISECONDS);
  }
}
