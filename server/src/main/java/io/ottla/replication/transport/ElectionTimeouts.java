package io.ottla.replication.transport;

import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.replica.GroupReplica;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Extends a broker's election timeouts while other nodes respond slowly or, on a single node, while
 * one of its replicas has to repeat its vote requests. With fixed timeouts, slow votes would always
 * arrive too late, and the group would never elect a leader. Timeouts affect only liveness, not
 * safety. A single thread calls {@link #adjust}; any thread may call {@link #peakScaleFactor}.
 *
 * <p>The timeouts are written to the server's properties, which a patch makes Ratis reread. Ratis
 * reads the minimum and maximum non-atomically and fails if the minimum is greater. The maximum is
 * therefore set first, and never below the previous minimum.
 */
public final class ElectionTimeouts {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionTimeouts.class);

  /** The minimum timeout is raised to this multiple of the response latency. */
  private static final int LATENCY_MULTIPLIER = 3;

  /** Caps the minimum timeout at this multiple of its configured value. */
  private static final int MAX_SCALE_FACTOR = 8;

  private final RaftBrokerConfig config;
  private final TimeoutRange configured;
  private final TimeoutRange configuredFirstElection;
  private TimeoutRange current;
  private TimeoutRange currentFirstElection;
  private volatile int peakScaleFactor = 1;

  /** The number of vote requests that each candidate had sent at the last adjustment, by group. */
  private Map<Integer, Long> voteRequestCounts = Map.of();

  private int backoffFactor = 1;

  /** The bounds of a randomized election timeout. */
  record TimeoutRange(long minMs, long maxMs) {
    static TimeoutRange of(Duration min, Duration max) {
      return new TimeoutRange(min.toMillis(), max.toMillis());
    }

    /**
     * Returns this configured range, extended to the required minimum. The new maximum is never
     * below the minimum of the previous range.
     */
    TimeoutRange extend(TimeoutRange previous, long requiredMinMs) {
      long extraMs = Math.max(0, requiredMinMs - minMs);
      return new TimeoutRange(minMs + extraMs, Math.max(maxMs + 2 * extraMs, previous.minMs()));
    }
  }

  public ElectionTimeouts(RaftBrokerConfig config) {
    ReplicationSettings settings = config.settings();
    this.config = config;
    this.configured = TimeoutRange.of(settings.electionTimeoutMin(), settings.electionTimeoutMax());
    this.configuredFirstElection =
        TimeoutRange.of(settings.firstElectionTimeoutMin(), settings.firstElectionTimeoutMax());
    this.current = configured;
    this.currentFirstElection = configuredFirstElection;
  }

  /**
   * Returns the highest ratio so far of the maximum timeout to its configured value, rounded up.
   */
  public int peakScaleFactor() {
    return peakScaleFactor;
  }

  /** Recomputes the timeouts and applies them to the replicas. */
  public void adjust(List<GroupReplica> replicas) {
    if (!config.network().isMultiNode()) {
      updateBackoff(replicas);
    }
    long latencyMs = config.network().maxResponseLatency().toMillis();
    long requiredMinMs =
        Math.min(
            Math.max(
                LATENCY_MULTIPLIER * latencyMs,
                backoffFactor == 1 ? 0 : backoffFactor * configured.minMs()),
            MAX_SCALE_FACTOR * configured.minMs());
    TimeoutRange next = configured.extend(current, requiredMinMs);
    if (latencyMs > 0
        && next.minMs() > configured.minMs()
        && current.minMs() == configured.minMs()) {
      LOG.warn(
          "peers are responding slowly, extending election timeouts: clusterId={} {}"
              + " latencyMs={}",
          config.network().clusterId(),
          config.logField(),
          latencyMs);
    }
    current = next;
    currentFirstElection = configuredFirstElection.extend(currentFirstElection, requiredMinMs);
    peakScaleFactor =
        Math.max(peakScaleFactor, (int) Math.ceilDiv(current.maxMs(), configured.maxMs()));
    replicas.forEach(replica -> applyTo(replica.division()));
    if (!current.equals(configured)) {
      // An idle cluster would stop calling this method, and keep the extended timeouts.
      config.network().idleTracker().markActive();
    }
  }

  /**
   * Doubles the backoff if a replica is still a candidate and has requested further votes. Resets
   * it when there is no candidate.
   */
  private void updateBackoff(List<GroupReplica> replicas) {
    Map<Integer, Long> counts = new HashMap<>();
    for (GroupReplica replica : replicas) {
      replica.progress().electionProgress().ifPresent(n -> counts.put(replica.spec().number(), n));
    }
    boolean hasRepeated =
        counts.entrySet().stream()
            .anyMatch(now ->
                voteRequestCounts.getOrDefault(now.getKey(), Long.MAX_VALUE) < now.getValue());
    voteRequestCounts = counts;
    if (counts.isEmpty()) {
      backoffFactor = 1;
    } else if (hasRepeated) {
      backoffFactor = Math.min(2 * backoffFactor, MAX_SCALE_FACTOR);
    }
  }

  private void applyTo(RaftServer.Division replica) {
    RaftProperties serverProperties = replica.getRaftServer().getProperties();
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        serverProperties, toTimeDuration(currentFirstElection.maxMs()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
        serverProperties, toTimeDuration(currentFirstElection.minMs()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(serverProperties, toTimeDuration(current.maxMs()));
    RaftServerConfigKeys.Rpc.setTimeoutMin(serverProperties, toTimeDuration(current.minMs()));
  }

  private static TimeDuration toTimeDuration(long ms) {
    return TimeDuration.valueOf(ms, TimeUnit.MILLISECONDS);
  }
}
