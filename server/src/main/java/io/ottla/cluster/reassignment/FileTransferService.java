package io.ottla.cluster.reassignment;

import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerService;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Answers a node that copies brokers. Thread-safe.
 *
 * <p>Each request begins with i32, the number of the list:
 *
 * <pre>{@code
 * FILES     | i32 position                  the answer is a piece of the list, empty at its end
 * READ      | i32 file | i64 position | i32 most bytes    the answer is the bytes
 * CHECKSUM | i32 file | i64 position | i32 bytes        the answer is i32
 * }</pre>
 */
public record FileTransferService(TransferSource offer) implements PeerService {
  static final int FILES = 1;
  static final int READ = 2;
  static final int CHECKSUM = 3;

  private static final int LONGEST_BYTES = 3 * Integer.BYTES + Long.BYTES;

  /**
   * Returns the name of the service. It is another one after each start of the server, so nobody
   * goes on with files that may have changed.
   */
  public static String name(UUID deployment) {
    return "growth/" + deployment;
  }

  @Override
  public int maxRequestBytes() {
    return LONGEST_BYTES;
  }

  /** Reads of files would keep a carrier of virtual threads from requests. */
  @Override
  public boolean usesPlatformThreads() {
    return true;
  }

  @Override
  public ConnectionHandler newHandler() {
    return request -> {
      ByteBuffer body = request.body();
      int least = request.kind() != FILES ? LONGEST_BYTES : 2 * Integer.BYTES;
      if (body.remaining() < least) {
        throw new IOException("a request of " + body.remaining() + " bytes is too short");
      }
      int list = body.getInt();
      int number = body.getInt();
      return switch (request.kind()) {
        case FILES -> files(list, number);
        case READ -> read(list, number, body.getLong(), body.getInt());
        case CHECKSUM -> checksum(list, number, body.getLong(), body.getInt());
        default -> throw new IOException("no call has the kind " + request.kind());
      };
    };
  }

  private Frame files(int list, int position) throws IOException {
    byte[] all = TransferFile.toBytes(offer.files(list));
    int start = Math.clamp(position, 0, all.length);
    int count = Math.min(TransferSource.PIECE_BYTES, all.length - start);
    Frame answer = Frame.allocate(FILES, count);
    answer.body().put(all, start, count);
    return answer;
  }

  private Frame read(int list, int file, long position, int mostBytes) throws IOException {
    int wanted = Math.clamp(mostBytes, 0, TransferSource.PIECE_BYTES);
    Frame whole = Frame.allocate(READ, wanted);
    int count = offer.read(list, file, whole.body(), Math.max(0, position));
    if (count == wanted) {
      return whole;
    }
    byte[] rest = new byte[count];
    whole.body().get(rest);
    return Frame.of(READ, rest);
  }

  private Frame checksum(int list, int file, long position, int bytes) throws IOException {
    Frame answer = Frame.allocate(CHECKSUM, Integer.BYTES);
    answer
        .body()
        .putInt(
            offer.checksum(
                list,
                file,
                Math.max(0, position),
                Math.clamp(bytes, 0, TransferSource.PIECE_BYTES)));
    return answer;
  }
}
