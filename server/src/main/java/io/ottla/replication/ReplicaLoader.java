package io.ottla.replication;

import io.ottla.platform.concurrent.IoScheduler;
import io.ottla.replication.ReplicaValidator.ValidationResult;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.rebuild.ReplicaRebuild;
import io.ottla.replication.rebuild.ReplicaRebuilds;
import io.ottla.replication.rebuild.ReplicaRebuilds.RemovedReplica;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.VoteGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a broker's replicas from their files, and removes and restarts those that are rebuilt.
 * Only this class adds and removes the broker's {@link HostedReplica}s. Thread-safe.
 */
final class ReplicaLoader implements ReplicaRebuilds.ReplicaHost {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaLoader.class);

  private final RaftBroker broker;
  private final RaftBrokerConfig config;
  private final Map<Integer, HostedReplica> replicas;
  private final AckWatermarks watermarks;
  private final IntFunction<ReplicatedState> stateFactory;
  private final IoScheduler maintenanceScheduler;
  private final ReplicaRebuilds rebuilds;

  /**
   * Creates the loader of a broker. Performs no I/O.
   *
   * @param replicas the broker's running replicas by group number; a concurrent map
   */
  ReplicaLoader(
      RaftBroker broker,
      RaftBrokerConfig config,
      Map<Integer, HostedReplica> replicas,
      AckWatermarks watermarks,
      IntFunction<ReplicatedState> stateFactory,
      IoScheduler maintenanceScheduler) {
    this.broker = broker;
    this.config = config;
    this.replicas = replicas;
    this.watermarks = watermarks;
    this.stateFactory = stateFactory;
    this.maintenanceScheduler = maintenanceScheduler;
    this.rebuilds = new ReplicaRebuilds(config, this);
  }

  ReplicaRebuilds rebuilds() {
    return rebuilds;
  }

  /** Validates a replica's files and starts it, or starts a rebuild if it has lost data. */
  void open(GroupSpec spec) throws IOException {
    ValidationResult validation = new ReplicaValidator(config, watermarks).validate(spec);
    VoteGuard voteGuard = config.network().voteGuard();
    Optional<String> dataLoss = validation.dataLoss();
    if (dataLoss.isEmpty() && ReplicaRebuild.isRequired(config.disk(), broker.files(spec))) {
      LOG.info("resuming rebuild: {} group={}", config.logField(), spec.logName());
      voteGuard.onReplicaLost(config.brokerId(), spec.number());
      if (validation.unverified()) {
        broker.rebuild(spec.number());
      } else {
        rebuilds.resume(spec.number(), validation.lastEntry());
      }
      return;
    }
    if (dataLoss.isEmpty()) {
      voteGuard.onReplicaValidated(
          config.brokerId(), spec.number(), validation.lastEntry(), validation.unverified());
      dataLoss = startReplica(spec, validation.latestCheckpoint());
    }
    dataLoss.ifPresent(reason -> {
      LOG.warn(
          "replica has lost data: {} group={} reason={}",
          config.logField(),
          spec.logName(),
          reason);
      voteGuard.onReplicaLost(config.brokerId(), spec.number());
      broker.rebuild(spec.number());
    });
  }

  /**
   * Restores a replica and adds it to the server.
   *
   * @return the data loss that the state machine detected, or empty if the replica was started
   */
  private Optional<String> startReplica(GroupSpec spec, Optional<Checkpoint> latestCheckpoint)
      throws IOException {
    GroupReplica replica =
        new GroupReplica(
            config.brokerId(),
            spec,
            config.disk(),
            stateFactory.apply(spec.number()),
            config.network().localGroup(spec.number()),
            config.clock(),
            (id, reason, cause) -> broker.fail(reason, cause));
    boolean isRestored = false;
    try {
      replica.restore(latestCheckpoint);
      isRestored = true;
    } catch (LostReplicaException e) {
      return Optional.of(e.getMessage());
    } finally {
      if (!isRestored) {
        replica.expectClose();
        // Its state machine may hold memory from a pool shared by all brokers.
        replica.close();
      }
    }
    broker.requireServer().add(replica);
    ReplicaFiles files = broker.files(spec);
    replicas.put(
        spec.number(),
        new HostedReplica(
            replica,
            new ReplicaCheckpoints(replica, checkpointStore(files), config, files.journal())));
    config.network().voteGuard().onReplicaStarted(config.brokerId(), spec.number());
    rebuilds.onCatchUpStarted(spec);
    return Optional.empty();
  }

  private CheckpointStore checkpointStore(ReplicaFiles files) {
    return new CheckpointStore(config.disk(), files.checkpoints(), files.spec().id());
  }

  @Override
  public RemovedReplica removeReplica(GroupSpec spec) throws IOException {
    VoteGuard voteGuard = config.network().voteGuard();
    voteGuard.onReplicaLost(config.brokerId(), spec.number());
    TermIndex acked = voteGuard.maxAckedEntry(spec.number(), config.brokerId());
    HostedReplica hosted = replicas.remove(spec.number());
    List<Path> ownedDirectories =
        maintenanceScheduler.call(() -> state(hosted, spec).ownedDirectories());
    if (hosted == null) {
      return new RemovedReplica(ownedDirectories, acked, true);
    }
    hosted.replica().abandon();
    hosted.replica().expectClose();
    return new RemovedReplica(
        ownedDirectories,
        AckWatermark.max(broker.requireServer().remove(hosted.replica()), acked),
        false);
  }

  @Override
  public Optional<String> restartReplica(GroupSpec spec) throws IOException {
    Optional<Checkpoint> latestCheckpoint = checkpointStore(broker.files(spec)).readLatest();
    TermIndex lastEntry =
        latestCheckpoint.map(Checkpoint::termIndex).orElse(TermIndex.INITIAL_VALUE);
    new ReplicaValidator(config, watermarks).repairRaftMetadata(spec, lastEntry);
    Optional<String> dataLoss = startReplica(spec, latestCheckpoint);
    if (dataLoss.isEmpty()) {
      config
          .network()
          .voteGuard()
          .onReplicaValidated(config.brokerId(), spec.number(), lastEntry, false);
      config.network().voteGuard().onReplicaStarted(config.brokerId(), spec.number());
    }
    return dataLoss;
  }

  @Override
  public AckWatermarks watermarks() {
    return watermarks;
  }

  @Override
  public FileCheck fileCheck(GroupSpec spec, byte[] checkpoint) throws IOException {
    return state(replicas.get(spec.number()), spec).fileCheck(checkpoint);
  }

  private ReplicatedState state(@Nullable HostedReplica hosted, GroupSpec spec) {
    return hosted == null ? stateFactory.apply(spec.number()) : hosted.replica().state();
  }

  @Override
  public ReplicaStatus status(int group) {
    return broker.status(group);
  }

  @Override
  public TermIndex journalEnd(int group) {
    HostedReplica hosted = replicas.get(group);
    return hosted == null ? TermIndex.INITIAL_VALUE : hosted.replica().journalEnd();
  }

  @Override
  public boolean isTerminated() {
    return broker.isTerminated();
  }

  @Override
  public void fail(String reason, Throwable cause) {
    broker.fail(reason, cause);
  }
}
