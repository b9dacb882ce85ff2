package io.ottla.cluster.backup;

import io.ottla.cluster.backup.BackupRequest.Announce;
import io.ottla.cluster.backup.BackupRequest.GiveUp;
import io.ottla.cluster.backup.BackupRequest.Inspect;
import io.ottla.cluster.backup.BackupRequest.LeaderReport;
import io.ottla.cluster.backup.BackupRequest.LeaderReports;
import io.ottla.cluster.backup.BackupRequest.LostEvents;
import io.ottla.cluster.backup.BackupRequest.Outcome;
import io.ottla.cluster.backup.BackupRequest.Position;
import io.ottla.cluster.backup.BackupRequest.RepairOffloaded;
import io.ottla.cluster.backup.BackupRequest.RepairedObjects;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.EventRange;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.SnapshotRef;
import io.ottla.platform.result.ServiceException;
import io.ottla.storage.bucket.NoSuchObjectException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Sends requests to the participants of all nodes, including this one. Thread-safe. */
record Participants(BackupHost host, BackupParticipant local) {
  /** Stands for this node. Node ids start at 1. */
  static final int LOCAL = 0;

  /** A group's leader, and its node. */
  record Leader(int node, LeaderReport report, boolean isSnapshotWanted) {}

  UUID cluster() {
    return host.identity().clusterId();
  }

  <R extends Record, Q extends Record & BackupRequest<R>> R call(int node, Q request)
      throws IOException {
    if (node != LOCAL) {
      try {
        return host.peers().call(node, request);
      } catch (ServiceException e) {
        throw BackupException.retriable(e.error().detail());
      }
    }
    try {
      return request.execute(local);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the server is stopping", e);
    }
  }

  /**
   * Returns the leader of each group, with group k at index k.
   *
   * @param previous the positions with which the leaders compare their journals; at most one per
   *     group
   * @throws BackupException if a group has no leader that responds
   */
  List<Leader> findLeaders(int groupCount, List<Position> previous) throws IOException {
    var request = new Inspect(cluster(), previous);
    Map<Integer, LeaderReports> reports = new HashMap<>(host.peers().queryAll(request));
    reports.put(LOCAL, call(LOCAL, request));
    Set<Integer> wanted = new HashSet<>();
    reports.values().forEach(response -> wanted.addAll(response.wantedSnapshots()));
    Map<Integer, Leader> byGroup = new HashMap<>();
    reports.forEach((node, response) -> {
      for (LeaderReport report : response.leaders()) {
        byGroup.merge(
            report.group(),
            new Leader(node, report, wanted.contains(report.group())),
            (a, b) -> a.report().term() > b.report().term() ? a : b);
      }
    });
    List<Leader> leaders = new ArrayList<>();
    for (int group = 0; group < groupCount; group++) {
      Leader leader = byGroup.get(group);
      if (leader == null) {
        throw BackupException.noLeader(group);
      }
      leaders.add(leader);
    }
    return leaders;
  }

  /** Starts or polls {@link GiveUp}. Returns the lost events, or empty while it is running. */
  Optional<List<EventRange>> giveUp(GiveUp request) throws IOException {
    return this.<LostEvents, GiveUp>pollAll(request)
        .map(
            all -> EventRange.merge(all.stream().flatMap(lost -> lost.ranges().stream()).toList()));
  }

  /** Blocks for {@link RepairOffloaded}, and returns the keys of the repaired objects. */
  List<String> repairOffloaded(List<String> keys) throws IOException {
    var request = new RepairOffloaded(cluster(), UUID.randomUUID(), keys);
    Optional<List<RepairedObjects>> results = Optional.empty();
    while (results.isEmpty()) {
      results = pollAll(request);
    }
    return results.get().stream().flatMap(repaired -> repaired.keys().stream()).toList();
  }

  /**
   * Starts or polls a task on all nodes that respond.
   *
   * @return their results, or empty while one of them is still working
   */
  private <T, Q extends Record & BackupRequest<Outcome<T>>> Optional<List<T>> pollAll(Q request)
      throws IOException {
    List<Outcome<T>> outcomes = new ArrayList<>(host.peers().queryAll(request).values());
    outcomes.add(call(LOCAL, request));
    List<T> results = new ArrayList<>();
    for (Outcome<T> outcome : outcomes) {
      Optional<T> result = outcome.orThrow();
      if (result.isEmpty()) {
        return Optional.empty();
      }
      results.add(result.get());
    }
    return Optional.of(results);
  }

  /** Informs all nodes that respond. */
  void announce(BackupStatus status, List<Long> retainedIndexes, List<SnapshotRef> snapshots) {
    var announcement = new Announce(cluster(), status, retainedIndexes, snapshots);
    local.onAnnouncement(announcement);
    host.peers().queryAll(announcement);
  }

  /** Repeats the latest announcement, if there is one, with another status. */
  void repeatAnnouncement(BackupStatus status) {
    local
        .announcement()
        .map(BackupParticipant.Announcement::content)
        .ifPresent(latest -> announce(status, latest.retainedIndexes(), latest.snapshots()));
  }

  /** Fails unless an object that a node has uploaded is in the store that this node uses. */
  static void requireVisible(ClusterArchive archive, int node, ObjectRef object)
      throws IOException {
    if (node != LOCAL && !exists(archive, object)) {
      throw new BackupException(
          BackupException.Cause.BUCKET,
          "what node %s uploads does not appear in %s: all nodes need the same bucket, and a directory must be a shared mount"
              .formatted(node, archive.store().location()));
    }
  }

  /** Reads at most one byte, which costs less than a listing. */
  private static boolean exists(ClusterArchive archive, ObjectRef object) throws IOException {
    if (object.sizeBytes() == 0) {
      return archive.contains(object);
    }
    try (InputStream in = archive.open(object.key(), 0, 1)) {
      return in.read() >= 0;
    } catch (NoSuchObjectException e) {
      return false;
    }
  }
}
