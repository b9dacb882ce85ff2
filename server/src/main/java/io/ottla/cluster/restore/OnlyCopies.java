package io.ottla.cluster.restore;

import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.DamagedArchiveException;
import io.ottla.cluster.archive.GroupCut;
import io.ottla.cluster.archive.RestoreChain;
import io.ottla.cluster.archive.RestorePoint;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import java.io.IOException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/** Finds out whether a backup has segments that its cluster has offloaded. Stateless. */
public final class OnlyCopies {
  private OnlyCopies() {}

  /**
   * Examines the snapshots and the WAL of the newest restore point. Returns false for a one-off
   * backup or a copy, and if an interrupted deletion or damage has made the restore point
   * unreadable.
   */
  public static boolean existIn(ClusterArchive archive) throws IOException {
    Optional<RestorePoint> newest =
        archive
            .newest()
            .filter(restorePoint -> restorePoint.kind() != RestorePoint.Kind.STANDALONE);
    if (newest.isEmpty()) {
      return false;
    }
    try (RestoreChain chain = RestoreChain.load(archive, newest.get())) {
      Set<Integer> dataGroups = new HashSet<>();
      for (GroupCut group : chain.restorePoint().groups().stream().skip(1).toList()) {
        if (!archive.snapshot(group).offloaded().isEmpty()) {
          return true;
        }
        dataGroups.add(group.group());
      }
      var isFound = new AtomicBoolean();
      chain.replay(
          dataGroups,
          (_, entry) -> {
            if (DataEntryCodec.decode(entry.payload()).stream()
                .anyMatch(DataCommand.OffloadSegment.class::isInstance)) {
              isFound.set(true);
            }
          });
      return isFound.get();
    } catch (DamagedArchiveException e) {
      return false;
    }
  }
}
