package io.ottla.service.admin.verification;

import io.ottla.cluster.runtime.cluster.ClusterDataGroup;
import io.ottla.service.admin.verification.ClusterCheck.GroupCheck;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.partition.SegmentSource;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares everything that the replicas of a data group store in a checkpoint, including producers,
 * event ids, consumer groups, queues and transactions. A journal entry makes all replicas hash
 * their state at the same index, so concurrent writes cause no false alarm. Stateless.
 */
final class StateComparison {
  private static final Logger LOG = LoggerFactory.getLogger(StateComparison.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private StateComparison() {}

  /**
   * Compares the replicas. Those that do not apply the entry within {@link #TIMEOUT} are missing.
   *
   * @param replicas by broker id; empty if the broker is not running
   */
  static GroupCheck run(ClusterDataGroup group, Map<Integer, Optional<SegmentSource>> replicas) {
    long checkId = ThreadLocalRandom.current().nextLong();
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    CompletableFuture<CommandResult> result =
        group.accumulator().submit(List.of(new DataCommand.DigestState(checkId)));
    BooleanSupplier shouldWait =
        () ->
            System.nanoTime() - deadlineNanos < 0
                && !(result.getNow(CommandResult.DONE) instanceof CommandResult.NotAppended);
    Map<Integer, String> digests = new TreeMap<>();
    replicas.forEach((broker, replica) ->
        replica
            .flatMap(source -> awaitDigest(source, checkId, shouldWait))
            .ifPresent(digest -> digests.put(broker, digest)));
    return new GroupCheck(
        group.number(),
        List.copyOf(digests.keySet()),
        replicas.keySet().stream().filter(broker -> !digests.containsKey(broker)).toList(),
        List.copyOf(PartitionComparison.outliers(digests, Function.identity())));
  }

  private static Optional<String> awaitDigest(
      SegmentSource replica, long checkId, BooleanSupplier shouldWait) {
    try {
      Optional<String> digest = replica.stateDigest(checkId);
      while (digest.isEmpty() && shouldWait.getAsBoolean()) {
        Thread.sleep(POLL_INTERVAL);
        digest = replica.stateDigest(checkId);
      }
      return digest;
    } catch (IOException e) {
      LOG.debug("failed to fetch a state digest", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return Optional.empty();
  }
}
