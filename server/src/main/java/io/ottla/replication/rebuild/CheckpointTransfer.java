package io.ottla.replication.rebuild;

import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.copy.TransferFile;
import io.ottla.replication.copy.TransferSource;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Presents the files of a checkpoint as a source with one manifest. A file that is too short is
 * padded with zeros, which are detected and repaired as corruption. Not thread-safe.
 *
 * @param manifest the destination of each file, in the order of the checkpoint's file list
 */
public record CheckpointTransfer(ReplicaSource source, List<TransferFile> manifest)
    implements TransferSource {
  /** The id of the only manifest. */
  public static final int MANIFEST_ID = 0;

  /** Small enough for a read to finish within its timeout on a slow or unreliable link. */
  private static final int MAX_READ_BYTES = 256 * 1024;

  @Override
  public List<TransferFile> files(int manifestId) {
    return manifest;
  }

  @Override
  public int read(int manifestId, int fileIndex, ByteBuffer target, long positionBytes)
      throws IOException {
    int length = Math.min(target.remaining(), MAX_READ_BYTES);
    ByteBuffer chunk = target.slice(target.position(), length);
    source.read(file(fileIndex), chunk, positionBytes);
    chunk.put(new byte[chunk.remaining()]);
    target.position(target.position() + length);
    return length;
  }

  @Override
  public int checksum(int manifestId, int fileIndex, long positionBytes, int lengthBytes)
      throws IOException {
    return source.checksum(file(fileIndex), positionBytes, lengthBytes);
  }

  private PinnedFile file(int fileIndex) {
    return source.checkpoint().files().get(fileIndex);
  }
}
