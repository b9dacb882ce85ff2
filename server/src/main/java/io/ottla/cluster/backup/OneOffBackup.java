package io.ottla.cluster.backup;

import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.storage.bucket.Bucket;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes a single restore point to a store that is not the server's bucket. Any node can coordinate
 * it, because it registers no writer. Not thread-safe.
 */
final class OneOffBackup implements AutoCloseable {
  private static final BackupStatus STATUS = BackupStatus.of(BackupStatus.State.DISABLED);

  private final Participants participants;
  private final Bucket store;
  private final String url;
  private @Nullable BackupSession session;

  /** Creates a backup to a store, which the other nodes open from its URL. */
  OneOffBackup(Participants participants, Bucket store, String url) {
    this.participants = participants;
    this.store = store;
    this.url = url;
  }

  /**
   * Returns the restore point, or empty while its snapshots are being uploaded. A call after a
   * failure keeps the snapshots that are complete.
   */
  Optional<RestorePoint> advance() throws IOException {
    if (session == null || session.writer().hasEnded()) {
      session =
          new BackupSession(
              participants,
              RestorePointWriter.openOneOff(participants.host(), store),
              Optional.of(url),
              this::announce);
    }
    session.prepare(Duration.ZERO, /* isDemanded= */ true);
    announce();
    if (session.isReady()) {
      return Optional.of(session.commit(OptionalLong.empty()));
    }
    session.uploadWalAhead();
    return Optional.empty();
  }

  private void announce() {
    if (session != null) {
      participants.announce(STATUS, session.retainedIndexes(), List.of());
    }
  }

  /** Lets the nodes purge their journals again. */
  @Override
  public void close() {
    if (session != null) {
      participants.announce(STATUS, List.of(), List.of());
    }
  }
}
