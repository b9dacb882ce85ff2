package io.ottla.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.BackupRequest.UploadedSnapshot;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.SnapshotRef;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class GroupBackupTest {
  private final GroupBackup backup = new GroupBackup(1, Optional.empty());

  @Test
  void firstSnapshotThatTheJournalHasOutrunIsReported() {
    backup.onGapUpTo(100);

    backup.onSnapshotUploaded(snapshotAt(99));

    assertThat(backup.isReady()).isFalse();
    assertThat(backup.snapshotError()).get().asString().contains("too slow");
  }

  @Test
  void snapshotAfterAGapIsNoError() {
    backup.onGapUpTo(100);

    backup.onSnapshotUploaded(snapshotAt(100));

    assertThat(backup.isReady()).isTrue();
    assertThat(backup.snapshotError()).isEmpty();
  }

  private static UploadedSnapshot snapshotAt(long index) {
    return new UploadedSnapshot(new SnapshotRef(new ObjectRef("key", 1, "hash"), index, 0, 0), 0);
  }
}
