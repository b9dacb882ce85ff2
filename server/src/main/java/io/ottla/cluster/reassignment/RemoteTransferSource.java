package io.ottla.cluster.reassignment;

import io.ottla.replication.copy.TransferFile;
import io.ottla.replication.copy.TransferSource;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerConnection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;

/**
 * Client for the {@link FileTransferService} of another node, over one connection. Not thread-safe.
 */
public final class RemoteTransferSource implements TransferSource {
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  private final PeerConnection connection;

  /** Creates a client that takes ownership of the connection. */
  public RemoteTransferSource(PeerConnection connection) {
    this.connection = connection;
  }

  @Override
  public List<TransferFile> files(int fileListId) throws IOException {
    ByteArrayOutputStream fileList = new ByteArrayOutputStream();
    while (true) {
      Frame request = Frame.allocate(FileTransferService.FILES, 2 * Integer.BYTES);
      request.body().putInt(fileListId).putInt(fileList.size());
      ByteBuffer chunk = connection.call(request, READ_TIMEOUT).body();
      if (!chunk.hasRemaining()) {
        return TransferFile.parse(fileList.toByteArray());
      }
      byte[] bytes = new byte[chunk.remaining()];
      chunk.get(bytes);
      fileList.writeBytes(bytes);
    }
  }

  @Override
  public int read(int fileListId, int fileIndex, ByteBuffer target, long positionBytes)
      throws IOException {
    Frame request = Frame.allocate(FileTransferService.READ, 3 * Integer.BYTES + Long.BYTES);
    request
        .body()
        .putInt(fileListId)
        .putInt(fileIndex)
        .putLong(positionBytes)
        .putInt(target.remaining());
    ByteBuffer response = connection.call(request, READ_TIMEOUT).body();
    int count = response.remaining();
    if (count > target.remaining()) {
      throw new IOException("received more bytes than requested: " + count);
    }
    target.put(response);
    return count;
  }

  @Override
  public int checksum(int fileListId, int fileIndex, long positionBytes, int lengthBytes)
      throws IOException {
    Frame request = Frame.allocate(FileTransferService.CHECKSUM, 3 * Integer.BYTES + Long.BYTES);
    request.body().putInt(fileListId).putInt(fileIndex).putLong(positionBytes).putInt(lengthBytes);
    return connection.call(request, READ_TIMEOUT).body().getInt();
  }

  @Override
  public void close() {
    connection.close();
  }
}
