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

/** A source in the same process, which reads the other broker's files. One owner at a time. */
public final class LocalReplicaSource implements ReplicaSource {
  private static final Logger LOG = LoggerFactory.getLogger(LocalReplicaSource.class);

  private final RaftBrokerConfig source;
  private final Checkpoint checkpoint;
  private final IoScheduler.IoTask unpin;
  private @Nullable PinnedFile opened;
  private @Nullable DiskFile file;

  public LocalReplicaSource(
      RaftBrokerConfig source, Checkpoint checkpoint, IoScheduler.IoTask unpin) {
    this.source = source;
    this.checkpoint = checkpoint;
    this.unpin = unpin;
  }

  @Override
  public Checkpoint checkpoint() {
    return checkpoint;
  }

  @Override
  public int brokerId() {
    return source.brokerId();
  }

  @Override
  public int read(PinnedFile wanted, ByteBuffer target, long positionBytes) throws IOException {
    DiskFile from = file;
    if (from == null || !wanted.equals(opened)) {
      closeFile();
      from = source.disk().open(source.directory().resolve(wanted.path()), OpenMode.READ);
      file = from;
      opened = wanted;
    }
    return from.read(target, positionBytes);
  }

  private void closeFile() throws IOException {
    if (file != null) {
      file.close();
      file = null;
      opened = null;
    }
  }

  @Override
  public void close() {
    try {
      closeFile();
      unpin.run();
    } catch (IOException e) {
      // Its broker has ended, so nothing is pinned any more.
      LOG.debug("source did not close cleanly: broker={}", source.brokerId(), e);
    }
  }
}
