package io.ottla.cluster.backup.restore;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;
import static java.util.Objects.requireNonNull;

import io.ottla.cluster.backup.archive.FileDownloader;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.FileLinker;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.rebuild.ReplicaBootstrap;
import io.ottla.state.datagroup.OfflineDataGroup;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.state.metadata.Erasure;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Schedule;
import io.ottla.state.metadata.Topic;
import io.ottla.state.transaction.EventLoss;
import io.ottla.state.transaction.TransactionCommand.RecordLosses;
import io.ottla.storage.segment.RemoteSegment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the directories of one node's brokers for a restored cluster. Each group is replayed once,
 * and then copied to its local members. Single use; not thread-safe.
 */
final class ReplicaWriter {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaWriter.class);

  private final StageRestore request;
  private final RestoreChain chain;
  private final ScratchDirectory scratch;
  private final IntFunction<ScratchDirectory> brokerDirectories;
  private final RestoreProgress progress;

  ReplicaWriter(
      StageRestore request,
      RestoreChain chain,
      ScratchDirectory scratch,
      IntFunction<ScratchDirectory> brokerDirectories,
      RestoreProgress progress) {
    this.request = request;
    this.chain = chain;
    this.scratch = scratch;
    this.brokerDirectories = brokerDirectories;
    this.progress = progress;
  }

  /**
   * Blocks until the contents of the broker directories are durable.
   *
   * @param freeStateBytes the heap that the state of all the new replicas may use
   */
  void write(long freeStateBytes) throws IOException {
    List<GroupSpec> groups =
        ClusterLayout.groups(request.identity()).stream()
            .filter(group -> !localMembers(group).isEmpty())
            .toList();
    int replicasPerGroup = localMembers(groups.getLast()).size();
    try (Replay replay =
        new Replay(
            chain,
            scratch,
            request.counters().term(),
            ReplayMemory.of(freeStateBytes, replicasPerGroup))) {
      requireSpace(groups);
      load(replay, groups);
      giveUpLostJobs(replay);
      recordLoss(replay);
      replay.fenceTransactionalIds();
      repeatErasures(replay, groups);
      replay.fenceConsumers();
      for (GroupSpec group : groups) {
        if (group.number() == METADATA_GROUP) {
          writeMetadataGroup(group, replay);
        } else {
          writeDataGroup(group, replay);
        }
      }
    }
  }

  /**
   * An erasure covers the events in the outboxes of all groups. If there is one to repeat, the
   * groups of other nodes are therefore replayed too, without their events.
   */
  private void load(Replay replay, List<GroupSpec> localGroups) throws IOException {
    Set<Integer> local = localGroups.stream().map(GroupSpec::number).collect(Collectors.toSet());
    Set<Integer> replayed = new HashSet<>(local);
    if (!request.erasures().isEmpty()) {
      IntStream.rangeClosed(1, request.identity().dataGroupCount()).forEach(replayed::add);
    }
    var scope = new RestoreScope(Optional.empty(), Set.copyOf(request.damagedKeys()), List.of());
    replay.load(
        replayed, group -> local.contains(group) ? scope : RestoreScope.NO_EVENTS, progress);
  }

  /**
   * Starts the later erasures in the restored cluster, and does at once what needs no offloaded
   * segment. The rest is hidden from readers until the cluster has erased it.
   */
  private void repeatErasures(Replay replay, List<GroupSpec> localGroups) throws IOException {
    var repeated = new RepeatedErasures(SelectedBackup.readMetadata(chain), request.erasures());
    if (!repeated.later().isEmpty()) {
      ReplayedCluster.deliverOutboxes(replay, repeated.restored().erasures());
    }
    List<Integer> groups =
        localGroups.stream()
            .map(GroupSpec::number)
            .filter(group -> group != METADATA_GROUP)
            .toList();
    int lastEpoch = Math.toIntExact(request.counters().term());
    long nowMs = request.identity().backupPeriods().getLast().toMs();
    // Those whose topics did not exist yet are kept for a restore that undoes this one.
    List<Erasure> kept = new ArrayList<>(repeated.later());
    Set<UUID> hiding = repeated.laterIds();
    for (Topic topic : repeated.restored().topics()) {
      List<Erasure> erasures = repeated.in(topic, topic.name(), lastEpoch, nowMs);
      ReplayEraser.begin(
          replay, repeated.restored().schemas(), groups, topic, erasures, hiding, progress);
      kept.addAll(erasures);
    }
    if (!kept.isEmpty() && replay.metadata().view().identity().isPresent()) {
      replay.apply(new MetadataCommand.PutErasures(kept));
    }
  }

  /** Only the nodes of the first cell replay the metadata, and so know the names of queues. */
  private void giveUpLostJobs(Replay replay) throws IOException {
    long timeMs = request.identity().backupPeriods().getLast().wallMs();
    for (var lost : replay.giveUpLostJobs(timeMs).entrySet()) {
      LOG.warn(
          "queue has lost unfinished events whose only copy is damaged: cluster={} queue={}"
              + " expired={}",
          request.identity().name(),
          replay.metadata().view().queueOfSource(lost.getKey()).map(Queue::name).orElse("unknown"),
          lost.getValue());
    }
  }

  /** A coordinator's node may not replay the damaged groups, so it cannot tell their topics. */
  private void recordLoss(Replay replay) throws IOException {
    if (!request.damagedKeys().isEmpty()) {
      for (int group : replay.dataGroupNumbers()) {
        replay.apply(group, RecordLosses.of(EventLoss.ANYWHERE));
      }
    }
  }

  /** The replay needs space for only one replica, and would fail after hours. */
  private void requireSpace(List<GroupSpec> groups) throws IOException {
    scratch.disk().createDirectories(scratch.path());
    var space = new RestoreSpace(scratch.disk(), scratch.reserve());
    for (GroupSpec group : groups) {
      long sizeBytes = RestoreSpace.replicaBytes(chain, group.number(), request.from().isPresent());
      for (int broker : localMembers(group)) {
        Path parent = requireNonNull(brokerDirectories.apply(broker).path().getParent());
        scratch.disk().createDirectories(parent);
        space.add(parent, sizeBytes);
      }
    }
    if (scratch.keptBytes() > 0) {
      space.add(requireNonNull(scratch.path().getParent()), -scratch.keptBytes());
    }
    space.require();
  }

  private List<Integer> localMembers(GroupSpec group) {
    return group.memberBrokerIds().stream().filter(request.brokers()::contains).toList();
  }

  private void writeMetadataGroup(GroupSpec group, Replay replay) throws IOException {
    replay.metadata().adoptIdentity(request.identity());
    replay.apply(
        new MetadataCommand.SkipIds(
            request.counters().consumers(), request.counters().producers()));
    replay.apply(new MetadataCommand.SetBackupWriters(request.writers()));
    if (request.from().isPresent()) {
      // The cluster begins a backup of its own.
      replay.apply(new MetadataCommand.SetBackupDamage(BackupDamage.NONE));
    }
    if (request.identity().isDrill()) {
      pauseWebhooks(replay);
      pauseSchedules(replay);
    }
    byte[] state = replay.metadata().capture().state();
    for (int broker : localMembers(group)) {
      bootstrap(broker, group, replay, List.of(), state);
    }
  }

  private static void pauseWebhooks(Replay replay) throws IOException {
    for (Queue queue : replay.metadata().view().queues()) {
      if (queue.webhook().isPresent()) {
        Queue paused = queue.with(queue.settings().withPaused(true));
        MetadataResult result =
            replay.apply(
                new MetadataCommand.ReplaceQueue(
                    queue.name(), Optional.of(queue), Optional.of(paused)));
        if (!result.equals(new MetadataResult.QueueReplaced(true))) {
          throw new IllegalStateException(
              "failed to pause webhook " + queue.name() + ": " + result);
        }
      }
    }
  }

  private static void pauseSchedules(Replay replay) throws IOException {
    for (Schedule schedule : replay.metadata().view().schedules().values()) {
      MetadataResult result =
          replay.apply(
              new MetadataCommand.ReplaceSchedule(
                  schedule.name(), Optional.of(schedule), Optional.of(schedule.pause())));
      if (!result.equals(new MetadataResult.ScheduleReplaced(true))) {
        throw new IllegalStateException(
            "failed to pause schedule " + schedule.name() + ": " + result);
      }
    }
  }

  private void writeDataGroup(GroupSpec group, Replay replay) throws IOException {
    OfflineDataGroup replica = replay.closeDataGroup(group.number());
    if (request.from().isPresent() && !replica.offloadedSegments().isEmpty()) {
      long totalBytes =
          replica.offloadedSegments().stream().mapToLong(RemoteSegment::logBytes).sum();
      scratch.requireSpaceForDownloads(totalBytes);
      var downloaded =
          new ProgressCounter(
              progress, "downloading offloaded segments of group " + group.number(), totalBytes);
      replica.downloadOffloadedSegments((object, sizeBytes, file) ->
          scratch
              .downloader()
              .download(
                  chain.archive(),
                  ObjectRef.of(object),
                  new FileDownloader.Target(
                      scratch.disk(), file, sizeBytes, object.key(), downloaded::add)));
    }
    Disk disk = scratch.disk();
    byte[] state = replica.state();
    List<Integer> members = localMembers(group);
    var written =
        new ProgressCounter(
            progress,
            "writing replicas of group " + group.number(),
            replica.localBytes() * members.size());
    for (int broker : members) {
      ScratchDirectory directory = brokerDirectories.apply(broker);
      FileLinker linker =
          (existing, copy) -> {
            long sizeBytes = disk.sizeBytes(existing);
            if (broker != members.getFirst() || !disk.tryHardLink(existing, copy)) {
              directory.requireSpace(sizeBytes);
              disk.copy(existing, copy);
            }
            written.add(sizeBytes);
          };
      bootstrap(broker, group, replay, replica.copyTo(directory.path(), linker), state);
    }
  }

  private void bootstrap(
      int broker, GroupSpec group, Replay replay, List<PinnedFile> files, byte[] state)
      throws IOException {
    Path directory = brokerDirectories.apply(broker).path();
    var checkpoint =
        new Checkpoint(
            group.id(),
            request.counters().term(),
            replay.lastIndex(group.number()),
            files,
            ByteBuffer.wrap(state));
    scratch.disk().createDirectories(directory);
    ReplicaBootstrap.write(scratch.disk(), directory, broker, Map.of(group, checkpoint));
  }
}
