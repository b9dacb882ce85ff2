package io.ottla.replication.rebuild;

import io.ottla.platform.concurrent.IoScheduler;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A rebuild source that directly reads the files of another broker in this process. Not
 * thread-safe.
 */
public final class LocalReplicaSource implements ReplicaSource {
  private static final Logger LOG = LoggerFactory.getLogger(LocalReplicaSource.class);

  private final RaftBrokerConfig sourceConfig;
  private final Checkpoint checkpoint;
  private final IoScheduler.IoTask unpin;
  private @Nullable PinnedFile currentFile;
  private @Nullable DiskFile handle;

  public LocalReplicaSource(
      RaftBrokerConfig sourceConfig, Checkpoint checkpoint, IoScheduler.IoTask unpin) {
    this.sourceConfig = sourceConfig;
    this.checkpoint = checkpoint;
    this.unpin = unpin;
  }

  @Override
  public Checkpoint checkpoint() {
    return checkpoint;
  }

  @Override
  public int brokerId() {
    return sourceConfig.brokerId();
  }

  @Override
  public int read(PinnedFile file, ByteBuffer target, long positionBytes) throws IOException {
    DiskFile input = handle;
    if (input == null || !file.equals(currentFile)) {
      closeFile();
      input =
          sourceConfig.disk().open(sourceConfig.directory().resolve(file.path()), OpenMode.READ);
      handle = input;
      currentFile = file;
    }
    return input.read(target, positionBytes);
  }

  private void closeFile() throws IOException {
    if (handle != null) {
      handle.close();
      handle = null;
      currentFile = null;
    }
  }

  @Override
  public void close() {
    try {
      closeFile();
      unpin.run();
    } catch (IOException e) {
      // The source broker has terminated, so the checkpoint is no longer pinned.
      LOG.debug("failed to close rebuild source: broker={}", sourceConfig.brokerId(), e);
    }
  }
}
