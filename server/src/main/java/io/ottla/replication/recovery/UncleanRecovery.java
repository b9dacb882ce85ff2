package io.ottla.replication.recovery;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.rebuild.ReplicaRebuild;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Plans the offline recovery of a group that cannot elect a leader. Reports what data remains and
 * what would be lost if one replica replaced all others. Only {@link #prepare} modifies files.
 * Immutable.
 */
public final class UncleanRecovery {
  /**
   * Exceeds the elections that the lost members can have held unnoticed. Other groups remember
   * their terms, and would take new entries of a transaction outbox for old ones. Running nodes and
   * Kafka clients would ignore the new leader.
   */
  public static final long SKIPPED_TERMS = 10_000;

  private final Disk disk;
  private final GroupSpec spec;
  private final Map<Integer, Path> directories;
  private final Map<Integer, StoppedReplica> replicas = new TreeMap<>();
  private final Map<Integer, TermIndex> ackedByMember = new HashMap<>();
  private TermIndex committed = TermIndex.INITIAL_VALUE;
  private long latestTerm;

  private UncleanRecovery(Disk disk, GroupSpec spec, Map<Integer, Path> directories) {
    this.disk = disk;
    this.spec = spec;
    this.directories = Map.copyOf(directories);
  }

  /**
   * Reads the on-disk state of all replicas of a group.
   *
   * @param directories the existing broker directories of the members, by broker id
   */
  public static UncleanRecovery inspect(Disk disk, GroupSpec spec, Map<Integer, Path> directories)
      throws IOException {
    UncleanRecovery recovery = new UncleanRecovery(disk, spec, directories);
    for (Map.Entry<Integer, Path> entry : directories.entrySet()) {
      recovery.add(StoppedReplica.inspect(disk, entry.getKey(), entry.getValue(), spec));
    }
    return recovery;
  }

  private void add(StoppedReplica replica) {
    replicas.put(replica.brokerId(), replica);
    latestTerm = Math.max(latestTerm, replica.term());
    replica.watermark().ifPresent(watermark -> mergeWatermark(replica.brokerId(), watermark));
  }

  private void mergeWatermark(int brokerId, AckWatermark watermark) {
    ackedByMember.merge(brokerId, watermark.lastDurable(), AckWatermark::max);
    watermark
        .lastDurableByMember()
        .forEach((member, lastEntry) -> ackedByMember.merge(member, lastEntry, AckWatermark::max));
    committed = AckWatermark.max(committed, watermark.committed());
    latestTerm = Math.max(latestTerm, Math.max(watermark.term(), committed.getTerm()));
    ackedByMember
        .values()
        .forEach(lastEntry -> latestTerm = Math.max(latestTerm, lastEntry.getTerm()));
  }

  private TermIndex lastAcked(int member) {
    return ackedByMember.getOrDefault(member, TermIndex.INITIAL_VALUE);
  }

  private Optional<String> findDataLoss(StoppedReplica replica) {
    return replica.findDataLoss(lastAcked(replica.brokerId()), spec.memberBrokerIds().size() == 1);
  }

  /**
   * Returns human-readable lines that describe each member's data and the last entry it is known to
   * have acked.
   */
  public List<String> report() {
    List<String> lines = new ArrayList<>();
    for (int member : spec.memberBrokerIds()) {
      StoppedReplica replica = replicas.get(member);
      String description =
          replica == null
              ? "has no directory"
              : "checkpoint: "
                  + StoppedReplica.describe(replica.checkpointEntry())
                  + "; intact up to: "
                  + StoppedReplica.describe(replica.lastEntry())
                  + replica
                      .unfinishedWork()
                      .or(() -> findDataLoss(replica))
                      .map(reason -> "; " + reason)
                      .orElse("");
      lines.add(
          "  broker %d: %s; recorded as acked: %s"
              .formatted(member, description, StoppedReplica.describe(lastAcked(member))));
    }
    lines.add("  recorded as committed: " + StoppedReplica.describe(committed));
    return lines;
  }

  /**
   * Returns the broker with the newest usable replica, compared as in a Raft election. Of equal
   * ones, and if none is usable, it is the one with the lowest id.
   */
  public int newestBroker() {
    return replicas.values().stream()
        .filter(replica -> !replica.allCheckpointsCorrupt() && !replica.isEmpty())
        .max(
            Comparator.comparing((StoppedReplica replica) -> !replica.isRebuildRequired())
                .thenComparing(StoppedReplica::lastEntry)
                .thenComparing(StoppedReplica::brokerId, Comparator.reverseOrder()))
        .map(StoppedReplica::brokerId)
        .orElse(Collections.min(spec.memberBrokerIds()));
  }

  /**
   * Returns why the given broker's replica cannot be used to replace the others, or empty if it
   * can.
   */
  public Optional<String> rejectionReason(int sourceBrokerId) {
    StoppedReplica source = replicas.get(sourceBrokerId);
    if (source == null) {
      return Optional.of(
          "broker " + sourceBrokerId + " has no directory with a replica of this group");
    }
    for (StoppedReplica replica : replicas.values()) {
      if (replica.unfinishedWork().isPresent()) {
        return Optional.of(
            "broker "
                + replica.brokerId()
                + ": "
                + replica.unfinishedWork().get()
                + "; start the server once to finish it, then try again");
      }
    }
    if (canElectLeader()) {
      return Optional.of(
          "enough replicas have all their acked entries: the next startup will elect a leader"
              + " and rebuild the others without data loss");
    }
    if (source.allCheckpointsCorrupt()) {
      return Optional.of("broker " + sourceBrokerId + " has no intact checkpoint");
    }
    return source.isEmpty()
        ? Optional.of("broker " + sourceBrokerId + " has no data for this group")
        : Optional.empty();
  }

  /** Returns whether, based on the files, a normal startup would elect a leader. */
  public boolean canElectLeader() {
    List<StoppedReplica> intactReplicas =
        replicas.values().stream().filter(replica -> findDataLoss(replica).isEmpty()).toList();
    boolean allPresent = replicas.size() == spec.memberBrokerIds().size();
    boolean isVerified =
        allPresent || intactReplicas.stream().allMatch(replica -> replica.watermark().isPresent());
    return isVerified
        && intactReplicas.size() * 2 > spec.memberBrokerIds().size()
        && intactReplicas.stream()
            .anyMatch(replica -> replica.lastEntry().compareTo(committed) >= 0);
  }

  /**
   * Returns human-readable lines that describe what is permanently lost if the given broker's
   * replica replaces the others.
   *
   * <p>Invariant: the loss is bounded only by the watermarks of a majority, which includes a member
   * that acked any committed entry. A minority may have been stopped while the others went on.
   *
   * @param mayBeStale whether a directory may be an older copy, whose watermarks prove nothing
   */
  public List<String> describeDataLoss(int sourceBrokerId, boolean mayBeStale) {
    StoppedReplica source = replicas.get(sourceBrokerId);
    TermIndex lastEntry = source.lastEntry();
    List<String> lines = new ArrayList<>();
    lines.add(
        "Every member will receive the data of broker %d up to %s."
            .formatted(sourceBrokerId, StoppedReplica.describe(lastEntry)));
    lines.add(
        "Its last entry from a leader is of %s."
            .formatted(source.lastProposalTime().map(Instant::toString).orElse("an unknown time")));
    long watermarks =
        replicas.values().stream().filter(replica -> replica.watermark().isPresent()).count();
    if (mayBeStale || watermarks * 2 <= spec.memberBrokerIds().size()) {
      lines.add(
          "DATA LOSS: unknown. Without the current ack watermarks of a majority, nothing shows what"
              + " was acked after that entry.");
    } else {
      lines.add(describeBound(source));
      lines.add(
          "Acks are recorded with a delay, so entries acked in the last second before a crash may"
              + " also be lost.");
    }
    for (StoppedReplica other : replicas.values()) {
      if (other.lastEntry().compareTo(lastEntry) > 0
          && !other.allCheckpointsCorrupt()
          && !other.isEmpty()) {
        lines.add(
            "Broker %d has more data: it is intact up to %s."
                .formatted(other.brokerId(), StoppedReplica.describe(other.lastEntry())));
      }
    }
    return lines;
  }

  private String describeBound(StoppedReplica source) {
    TermIndex highest = highestKnownEntry();
    if (highest.compareTo(source.lastEntry()) <= 0) {
      return "No later entry is known to have been acked.";
    }
    // The leader of a later term may have replaced any entry that is not known to be committed.
    TermIndex lastKept =
        highest.getTerm() == source.lastEntry().getTerm()
            ? source.lastEntry()
            : source.checkpointEntry();
    return "DATA LOSS: at most entries %d to %d (%d total), which may contain acked events."
        .formatted(
            lastKept.getIndex() + 1, highest.getIndex(), highest.getIndex() - lastKept.getIndex());
  }

  private TermIndex highestKnownEntry() {
    TermIndex highest = committed;
    for (TermIndex candidate : ackedByMember.values()) {
      highest = AckWatermark.max(highest, candidate);
    }
    for (StoppedReplica candidate : replicas.values()) {
      highest = AckWatermark.max(highest, candidate.lastEntry());
    }
    return highest;
  }

  /**
   * Returns the data directories that would be copied from the given broker, relative to its broker
   * directory.
   */
  public Collection<Path> incomingDirectories(int sourceBrokerId) {
    return replicas
        .get(sourceBrokerId)
        .checkpoint()
        .map(ReplicaRebuild::topLevelDirectories)
        .orElse(List.of());
  }

  /**
   * Stages a copy of the given broker's replica on every member, replacing any earlier staged
   * copies. The existing replicas are not modified.
   *
   * @param ownedDirectories the directories currently owned exclusively by the group, by broker id
   *     and relative to each broker directory
   * @return the swap to execute with {@link RecoverySwap#run}
   */
  public RecoverySwap prepare(int sourceBrokerId, Map<Integer, List<Path>> ownedDirectories)
      throws IOException {
    StoppedReplica source = replicas.get(sourceBrokerId);
    List<RecoverySwap.MemberSwap> members = new ArrayList<>();
    for (int member : spec.memberBrokerIds()) {
      RecoveryCopy copy = new RecoveryCopy(disk, spec, directories.get(member));
      List<Path> pathsToInstall =
          member == sourceBrokerId
              ? copy.stage(source, latestTerm + SKIPPED_TERMS, Optional.empty())
              : copy.stage(
                  source, latestTerm + SKIPPED_TERMS, Optional.of(directories.get(sourceBrokerId)));
      members.add(
          RecoverySwap.MemberSwap.of(
              member,
              pathsToInstall,
              copy.pathsToQuarantine(
                  member == sourceBrokerId ? List.of() : ownedDirectories.get(member))));
    }
    return new RecoverySwap(
        latestTerm + SKIPPED_TERMS,
        source.lastEntry().getTerm(),
        source.lastEntry().getIndex(),
        members);
  }
}
