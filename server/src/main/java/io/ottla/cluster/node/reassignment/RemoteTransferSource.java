package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.node.reassignment.FileTransferService.ChunkRequest;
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
      var request = new ChunkRequest(fileListId, 0, fileList.size(), CHUNK_BYTES);
      ByteBuffer chunk = call(FileTransferService.FILES, request);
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
    var request = new ChunkRequest(fileListId, fileIndex, positionBytes, target.remaining());
    ByteBuffer response = call(FileTransferService.READ, request);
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
    var request = new ChunkRequest(fileListId, fileIndex, positionBytes, lengthBytes);
    return call(FileTransferService.CHECKSUM, request).getInt();
  }

  private ByteBuffer call(int kind, ChunkRequest request) throws IOException {
    return connection.call(Frame.of(kind, ChunkRequest.CODEC.encode(request)), READ_TIMEOUT).body();
  }

  @Override
  public void close() {
    connection.close();
  }
}
