package io.ottla.cluster.backup;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.backup.BackupException.Failure;
import io.ottla.cluster.backup.archive.EventRange;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.SnapshotRef;
import io.ottla.cluster.backup.archive.WalObject;
import io.ottla.state.metadata.BackupDamage;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * A request between the nodes of a cluster about its backup. All are idempotent. A request with a
 * {@code task} id starts that task once, and is repeated until the response has its outcome.
 * Immutable.
 *
 * @param <R> the type of the response
 */
sealed interface BackupRequest<R extends Record> extends PeerQueries.NodeQuery<R> {
  /** Returns the id of the cluster. */
  UUID cluster();

  /** Executes the request on the receiving node. */
  R execute(BackupParticipant participant) throws IOException, InterruptedException;

  /**
   * An entry of a group's journal.
   *
   * @param checksum see {@link LeaderJournal#checksum}; 0 until the entry is committed
   */
  record Position(int group, long term, long index, int checksum) {}

  /** How a leader's journal relates to a position. */
  enum Continuity {
    /** The journal has that entry, and all later ones. */
    @JsonProperty("continues")
    CONTINUES,
    /** The entry cannot be read any longer, or no position was given. */
    @JsonProperty("unknown")
    UNKNOWN,
    /** The journal ends before the entry, or has a different one. */
    @JsonProperty("diverges")
    DIVERGES
  }

  /** The state of a group's leader. */
  record LeaderReport(int group, long term, long commitIndex, Continuity continuity) {}

  /** The leaders on a node, and the groups of which it wants a snapshot in order to offload. */
  record LeaderReports(List<LeaderReport> leaders, List<Integer> wantedSnapshots) {}

  /** Asks which groups a node leads, and whether their journals continue the previous cut. */
  @JsonTypeName("backup_inspect")
  record Inspect(UUID cluster, List<Position> previous) implements BackupRequest<LeaderReports> {
    @Override
    public LeaderReports execute(BackupParticipant participant)
        throws IOException, InterruptedException {
      return participant.inspect(this);
    }
  }

  record Positions(List<Position> positions) {}

  /**
   * Delays a node's proposals, and returns the journal ends of those groups that it still leads.
   */
  @JsonTypeName("backup_hold")
  record Hold(UUID cluster, UUID cut, long timeoutMs, List<Integer> groups)
      implements BackupRequest<Positions> {
    @Override
    public Positions execute(BackupParticipant participant) throws IOException {
      return participant.hold(this);
    }
  }

  /** Ends a hold, and returns those of its positions that are valid and committed. */
  @JsonTypeName("backup_release")
  record Release(UUID cluster, UUID cut, List<Position> held) implements BackupRequest<Positions> {
    @Override
    public Positions execute(BackupParticipant participant)
        throws IOException, InterruptedException {
      return participant.release(this);
    }
  }

  /**
   * Where objects are uploaded.
   *
   * @param url the store of a one-off backup, or empty for the node's bucket
   * @param generation the number of the newest restore point
   * @param lowWaterMark earlier uploads below this generation must not be reused
   */
  record Destination(Optional<String> url, long generation, long lowWaterMark) {}

  /** The state of a task, which is still running if it has neither a result nor a failure. */
  record Outcome<T>(Optional<T> result, Optional<Failure> failure) {
    /** Returns the result, or empty while the task is running. */
    Optional<T> orThrow() throws BackupException {
      if (failure.isPresent()) {
        throw failure.get().toException();
      }
      return result;
    }
  }

  /** The entries {@code (afterIndex, lastIndex]} of a group. */
  record EntryRange(int group, long afterIndex, long lastIndex) {}

  /**
   * The result of a WAL upload. It has a prefix of each requested range, which may be empty.
   *
   * @param ends for each group that has entries in the objects and is not incomplete, the last one
   * @param incompleteGroups the groups whose journals no longer have the requested entries
   * @param failure why the upload ended early, unless it reached its size limit
   */
  record UploadedWal(
      List<WalObject> objects,
      List<Position> ends,
      List<Integer> incompleteGroups,
      Optional<Failure> failure) {}

  /** Uploads committed entries of groups that the node leads, up to a size limit. */
  @JsonTypeName("backup_upload_wal")
  record UploadWal(UUID cluster, UUID task, Destination destination, List<EntryRange> ranges)
      implements BackupRequest<Outcome<UploadedWal>> {
    @Override
    public Outcome<UploadedWal> execute(BackupParticipant participant) throws InterruptedException {
      return participant.uploadWal(this);
    }
  }

  /**
   * A snapshot that no restore point references yet.
   *
   * @param oldestGeneration the lowest generation of the objects that its base does not have
   */
  record UploadedSnapshot(SnapshotRef snapshot, long oldestGeneration) {}

  /**
   * Uploads a snapshot of a group that the node leads.
   *
   * @param base the committed snapshot whose objects are reused
   * @param checksBase whether each of them is first checked to exist
   */
  @JsonTypeName("backup_upload_snapshot")
  record UploadSnapshot(
      UUID cluster,
      UUID task,
      Destination destination,
      int group,
      Optional<ObjectRef> base,
      boolean checksBase)
      implements BackupRequest<Outcome<UploadedSnapshot>> {
    @Override
    public Outcome<UploadedSnapshot> execute(BackupParticipant participant)
        throws InterruptedException {
      return participant.uploadSnapshot(this);
    }
  }

  /**
   * Tells every node the result of a round. Both lists have group k at index k.
   *
   * @param retainedIndexes the first journal entry that the backup needs; empty if it needs none
   * @param snapshots the snapshots of the newest restore point; empty if nothing may be offloaded
   */
  @JsonTypeName("backup_announce")
  record Announce(
      UUID cluster, BackupStatus status, List<Long> retainedIndexes, List<SnapshotRef> snapshots)
      implements BackupRequest<PeerQueries.EmptyResponse> {
    @Override
    public PeerQueries.EmptyResponse execute(BackupParticipant participant) {
      participant.onAnnouncement(this);
      return new PeerQueries.EmptyResponse();
    }
  }

  /**
   * What a node has heard from the coordinator.
   *
   * @param ageMs the time since the announcement arrived, or 0 if there is none
   * @param isLeaderWithoutBucket whether the node should run the coordinator, but cannot
   */
  record LatestAnnouncement(
      Optional<Announce> announcement, long ageMs, boolean isLeaderWithoutBucket) {}

  /** Asks a node for the announcement that the sender has missed. */
  @JsonTypeName("backup_latest_announcement")
  record QueryAnnouncement(UUID cluster) implements BackupRequest<LatestAnnouncement> {
    @Override
    public LatestAnnouncement execute(BackupParticipant participant) {
      return participant.latestAnnouncement();
    }
  }

  /** Asks the coordinator for a restore point whose cut begins after this request. */
  @JsonTypeName("backup_now")
  record BackUpNow(UUID cluster, UUID task, boolean takesOver)
      implements BackupRequest<Outcome<RestorePoint>> {
    @Override
    public Outcome<RestorePoint> execute(BackupParticipant participant)
        throws InterruptedException {
      return participant.backUpNow(this);
    }
  }

  /** See {@link BackupHost#brokerLocations}. */
  record Locations(Map<Integer, UUID> byBroker) {}

  /** Asks where a node's brokers run. */
  @JsonTypeName("backup_locations")
  record QueryLocations(UUID cluster) implements BackupRequest<Locations> {
    @Override
    public Locations execute(BackupParticipant participant) {
      return participant.locations();
    }
  }

  /** Asks for the progress of a node's snapshot uploads. */
  @JsonTypeName("backup_progress")
  record QueryProgress(UUID cluster) implements BackupRequest<SnapshotProgress> {
    @Override
    public SnapshotProgress execute(BackupParticipant participant) {
      return participant.snapshotProgress();
    }
  }

  /** Tells the node of the metadata leader of objects that another node could not read. */
  @JsonTypeName("backup_report_damage")
  record ReportDamage(UUID cluster, List<String> suspects)
      implements BackupRequest<PeerQueries.EmptyResponse> {
    @Override
    public PeerQueries.EmptyResponse execute(BackupParticipant participant) {
      suspects.forEach(participant.damageReports()::add);
      return new PeerQueries.EmptyResponse();
    }
  }

  /** Asks that node for the result of a {@link DamageCheck} that begins after this request. */
  @JsonTypeName("backup_check")
  record CheckNow(UUID cluster, UUID task) implements BackupRequest<Outcome<BackupDamage>> {
    @Override
    public Outcome<BackupDamage> execute(BackupParticipant participant)
        throws InterruptedException {
      return participant.checkNow(this);
    }
  }

  /** The object of an offloaded segment, and the offsets that exist only there. */
  record OffloadedObject(ObjectRef object, BackupDamage.OffsetRange range) {}

  /** The data groups that a node leads, and some of their offloaded segments. */
  record OffloadedObjects(List<Integer> groups, List<OffloadedObject> objects) {}

  /** Asks which of these keys belong to offloaded segments of the groups that a node leads. */
  @JsonTypeName("backup_find_offloaded")
  record FindOffloaded(UUID cluster, List<String> keys) implements BackupRequest<OffloadedObjects> {
    @Override
    public OffloadedObjects execute(BackupParticipant participant) {
      return participant.offloadedSegments().find(Set.copyOf(keys));
    }
  }

  /** The keys of the objects that a node has uploaded again. */
  record RepairedObjects(List<String> keys) {}

  /**
   * Uploads the damaged objects of offloaded segments again, in the groups that a node leads, if it
   * still has their files.
   */
  @JsonTypeName("backup_repair_offloaded")
  record RepairOffloaded(UUID cluster, UUID task, List<String> keys)
      implements BackupRequest<Outcome<RepairedObjects>> {
    @Override
    public Outcome<RepairedObjects> execute(BackupParticipant participant)
        throws InterruptedException {
      return participant.repairOffloaded(this);
    }
  }

  /** The first {@link BackupDamage#MAX_OBJECTS} ranges that a node has given up. */
  record LostEvents(List<EventRange> ranges) {}

  /** Gives up the damaged offloaded segments of the groups that a node leads. */
  @JsonTypeName("backup_give_up")
  record GiveUp(UUID cluster, UUID task) implements BackupRequest<Outcome<LostEvents>> {
    @Override
    public Outcome<LostEvents> execute(BackupParticipant participant) throws InterruptedException {
      return participant.giveUp(this);
    }
  }
}
