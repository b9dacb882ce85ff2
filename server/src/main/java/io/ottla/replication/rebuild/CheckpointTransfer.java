package io.ottla.replication.rebuild;

import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.copy.TransferFile;
import io.ottla.replication.copy.TransferSource;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Presents the files of a checkpoint as a source with one file list. A file that is too short is
 * padded with zeros, which are detected and repaired as corruption. Not thread-safe.
 *
 * @param fileList the destination of each file, in the order of the checkpoint's file list
 */
public record CheckpointTransfer(ReplicaSource source, List<TransferFile> fileList)
    implements TransferSource {
  /** The id of the only file list. */
  public static final int FILE_LIST_ID = 0;

  /** Small enough for a read to finish within its timeout on a slow or unreliable link. */
  private static final int MAX_READ_BYTES = 256 * 1024;

  @Override
  public List<TransferFile> files(int fileListId) {
    return fileList;
  }

  @Override
  public int read(int fileListId, int fileIndex, ByteBuffer target, long positionBytes)
      throws IOException {
    int length = Math.min(target.remaining(), MAX_READ_BYTES);
    ByteBuffer chunk = target.slice(target.position(), length);
    source.read(file(fileIndex), chunk, positionBytes);
    chunk.put(new byte[chunk.remaining()]);
    target.position(target.position() + length);
    return length;
  }

  @Override
  public int checksum(int fileListId, int fileIndex, long positionBytes, int lengthBytes)
      throws IOException {
    return source.checksum(file(fileIndex), positionBytes, lengthBytes);
  }

  private PinnedFile file(int fileIndex) {
    return source.checkpoint().files().get(fileIndex);
  }
}
