package io.ottla.cluster.backup;

import io.ottla.cluster.archive.ObjectRef;
import io.ottla.cluster.backup.BackupRequest.OffloadedObject;
import io.ottla.cluster.backup.BackupRequest.OffloadedObjects;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.metadata.BackupDamage.OffsetRange;
import io.ottla.storage.log.LogTiering;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The offloaded segments of the partitions that this node leads. Thread-safe. */
record OffloadedSegments(BackupHost host) {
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
}
