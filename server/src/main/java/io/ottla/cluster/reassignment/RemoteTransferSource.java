package io.ottla.cluster.reassignment;

import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerConnection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;

/** The offer of a server on another machine, read over one connection. One owner at a time. */
public final class RemoteTransferSource implements TransferSource {
  private static final Duration READ_LIMIT = Duration.ofSeconds(30);

  private final PeerConnection connection;

  /** Creates the offer at the other end of this connection, which is closed with it. */
  public RemoteTransferSource(PeerConnection connection) {
    this.connection = connection;
  }

  @Override
  public List<TransferFile> files(int list) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    while (true) {
      Frame request = Frame.allocate(FileTransferService.FILES, 2 * Integer.BYTES);
      request.body().putInt(list).putInt(all.size());
      ByteBuffer piece = connection.call(request, READ_LIMIT).body();
      if (!piece.hasRemaining()) {
        return TransferFile.parse(all.toByteArray());
      }
      byte[] bytes = new byte[piece.remaining()];
      piece.get(bytes);
      all.writeBytes(bytes);
    }
  }

  @Override
  public int read(int list, int file, ByteBuffer target, long positionBytes) throws IOException {
    Frame request = Frame.allocate(FileTransferService.READ, 3 * Integer.BYTES + Long.BYTES);
    request.body().putInt(list).putInt(file).putLong(positionBytes).putInt(target.remaining());
    ByteBuffer answer = connection.call(request, READ_LIMIT).body();
    int count = answer.remaining();
    if (count > target.remaining()) {
      throw new IOException("more bytes than were asked for: " + count);
    }
    target.put(answer);
    return count;
  }

  @Override
  public int checksum(int list, int file, long positionBytes, int lengthBytes) throws IOException {
    Frame request = Frame.allocate(FileTransferService.CHECKSUM, 3 * Integer.BYTES + Long.BYTES);
    request.body().putInt(list).putInt(file).putLong(positionBytes).putInt(lengthBytes);
    return connection.call(request, READ_LIMIT).body().getInt();
  }

  @Override
  public void close() {
    connection.close();
  }
}
