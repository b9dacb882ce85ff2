package io.ottla.cluster.backup;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.backup.BackupRequest.LostEvents;
import io.ottla.cluster.backup.BackupRequest.OffloadedObject;
import io.ottla.cluster.backup.BackupRequest.OffloadedObjects;
import io.ottla.cluster.backup.BackupRequest.RepairedObjects;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.EventRange;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.state.metadata.BackupDamage.OffsetRange;
import io.ottla.state.transaction.EventLoss;
import io.ottla.state.transaction.TransactionCommand.RecordLosses;
import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.bucket.Content;
import io.ottla.storage.log.LogTiering;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.SegmentSalvage;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The offloaded segments of the partitions that this node leads. Thread-safe. */
record OffloadedSegments(BackupHost host) {
  private static final Logger LOG = LoggerFactory.getLogger(OffloadedSegments.class);

  /** Returns the segments whose objects have one of these keys. */
  OffloadedObjects find(Set<String> keys) {
    List<Integer> groups = new ArrayList<>();
    List<OffloadedObject> found = new ArrayList<>();
    for (int group = 1; group <= host.identity().dataGroupCount(); group++) {
      Optional<List<PartitionReplica>> partitions = host.ledPartitions(group);
      if (partitions.isPresent()) {
        groups.add(group);
      }
      for (PartitionReplica replica : partitions.orElse(List.of())) {
        for (LogTiering.Offloaded segment : replica.offloadedSegments()) {
          if (keys.contains(segment.object().key())) {
            var range =
                new OffsetRange(
                    replica.topicId(),
                    replica.partition(),
                    segment.firstOffset(),
                    segment.nextOffset());
            found.add(new OffloadedObject(ObjectRef.of(segment.object()), range));
          }
        }
      }
    }
    return new OffloadedObjects(groups, found);
  }

  /**
   * Replaces each segment whose object is missing, truncated or known to be corrupt with its intact
   * batches. Examines each such object again first. Blocks for the bucket and for replication.
   */
  LostEvents giveUpDamaged(ClusterArchive archive) throws IOException {
    if (!host.awaitCurrentView()) {
      throw BackupException.noLeader(METADATA_GROUP);
    }
    List<EventRange> lost = new ArrayList<>();
    Set<String> topicsWithLoss = new HashSet<>();
    List<LedSegment> segments = ledSegments();
    Set<String> suspects =
        new HashSet<>(archive.findAbsent(segments.stream().map(LedSegment::object).toList()));
    host.view().backupDamage().objects().forEach(object -> suspects.add(object.key()));
    for (LedSegment segment : segments) {
      if (suspects.contains(segment.object().key())) {
        Optional<SegmentSalvage.DamagedObject> damaged = archive.findDamaged(segment.object());
        if (damaged.isPresent() && !repair(archive, segment)) {
          if (topicsWithLoss.add(segment.replica().topicName())) {
            recordLoss(segment.replica().topicName());
          }
          segment
              .replica()
              .salvage(
                  damaged.get(),
                  command -> host.apply(segment.group(), command),
                  part -> lost.add(onLost(segment, part)));
        }
      }
    }
    return new LostEvents(EventRange.merge(lost).stream().limit(BackupDamage.MAX_OBJECTS).toList());
  }

  /** Tells all transaction coordinators. It precedes the loss, so that no crash can omit it. */
  private void recordLoss(String topic) throws IOException {
    for (int group = 1; group <= host.identity().dataGroupCount(); group++) {
      host.apply(group, OfTransaction.of(RecordLosses.of(EventLoss.possibleIn(topic))));
    }
  }

  /** Uploads those of the objects again whose segments' files still exist. Blocks for that. */
  RepairedObjects repair(ClusterArchive archive, Set<String> keys) throws IOException {
    List<String> repaired = new ArrayList<>();
    for (LedSegment segment : ledSegments()) {
      String key = segment.object().key();
      try {
        if (keys.contains(key) && repair(archive, segment)) {
          repaired.add(key);
        }
      } catch (BucketException e) {
        LOG.warn("cannot repair a backup object: key={} reason={}", key, e.getMessage());
      }
    }
    return new RepairedObjects(repaired);
  }

  private static boolean repair(ClusterArchive archive, LedSegment segment) throws IOException {
    try {
      LogTiering.ObsoleteFile file =
          segment.replica().obsoleteFileOf(segment.object().key()).orElse(null);
      if (file == null) {
        return false;
      }
      Content batches = Content.of(file.disk(), file.path(), file.sizeBytes());
      return archive.repair(
              segment.object(), Content.concat(List.of(batches, Content.of(file.trailer()))))
          && archive.isIntact(segment.object());
    } catch (NoSuchFileException | CorruptBatchException e) {
      LOG.debug("the file of an offloaded segment is gone: key={}", segment.object().key(), e);
      return false;
    }
  }

  private List<LedSegment> ledSegments() {
    List<LedSegment> segments = new ArrayList<>();
    for (int group = 1; group <= host.identity().dataGroupCount(); group++) {
      for (PartitionReplica replica : host.ledPartitions(group).orElse(List.of())) {
        for (LogTiering.Offloaded segment : replica.offloadedSegments()) {
          segments.add(
              new LedSegment(
                  group, replica, ObjectRef.of(segment.object()), segment.firstOffset()));
        }
      }
    }
    return segments;
  }

  private record LedSegment(
      int group, PartitionReplica replica, ObjectRef object, long firstOffset) {}

  private EventRange onLost(LedSegment segment, SegmentSalvage.Part part) {
    var range =
        new EventRange(
            segment.replica().topicName(),
            segment.replica().partition(),
            Math.max(part.firstOffset(), segment.firstOffset()),
            part.nextOffset() - 1);
    LOG.warn(
        "gave up events whose only copy is damaged: cluster={} topic={} partition={} firstOffset={}"
            + " lastOffset={}",
        host.identity().name(),
        range.topic(),
        range.partition(),
        range.firstOffset(),
        range.lastOffset());
    return range;
  }
}
