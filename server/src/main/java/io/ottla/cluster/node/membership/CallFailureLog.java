package io.ottla.cluster.node.membership;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.replication.rpc.RpcRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs requests to a reachable node that keep failing, because many callers proceed without a
 * response. Warns at most once a minute for each node and request type. Thread-safe.
 */
final class CallFailureLog {
  private static final Logger LOG = LoggerFactory.getLogger(CallFailureLog.class);

  /** Failures are expected for this long after a node has started or stopped. */
  private static final long GRACE_NANOS = Duration.ofSeconds(10).toNanos();

  private static final long WARNING_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  /** The earliest time of the next warning, for each target whose latest call has failed. */
  private final Map<CallTarget, Long> nextWarningNanos = new ConcurrentHashMap<>();

  private record CallTarget(int node, Class<?> requestType) {}

  void onSuccess(int node, RpcRequest<?> request) {
    nextWarningNanos.remove(new CallTarget(node, request.getClass()));
  }

  /** Forgets the failures of unreachable nodes, so that their next start has a grace period too. */
  void retainNodes(Set<Integer> reachable) {
    nextWarningNanos.keySet().removeIf(target -> !reachable.contains(target.node()));
  }

  /** Returns whether the failure was logged. */
  boolean onFailure(int node, RpcRequest<?> request, IOException failure, long nowNanos) {
    var target = new CallTarget(node, request.getClass());

    long dueNanos = nextWarningNanos.computeIfAbsent(target, _ -> nowNanos + GRACE_NANOS);
    boolean isDue =
        nowNanos - dueNanos >= 0
            && nextWarningNanos.replace(target, dueNanos, nowNanos + WARNING_INTERVAL_NANOS);
    if (isDue) {
      LOG.warn(
          "requests to a node keep failing: node={} request={} error={}",
          node,
          request.getClass().getSimpleName(),
          LeaderCallException.describe(failure));
    }
    return isDue;
  }
}
