package io.ottla.broker.growth;

import io.ottla.peer.Frame;
import io.ottla.peer.PeerService;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Answers the new nodes that copy their brokers. Thread-safe.
 *
 * <p>Each request begins with i32, the number of the node that asks:
 *
 * <pre>{@code
 * FILES     | i32 position                  the answer is a piece of the list, empty at its end
 * READ      | i32 file | i64 position | i32 most bytes    the answer is the bytes
 * CHECKSUM  | i32 file                      the answer is i32
 * }</pre>
 */
public record OfferService(BrokerOffer offer) implements PeerService {
  static final int FILES = 1;
  static final int READ = 2;
  static final int CHECKSUM = 3;

  /** The most bytes of one answer. */
  static final int PIECE_BYTES = 1024 * 1024;

  private static final int LONGEST_BYTES = 3 * Integer.BYTES + Long.BYTES;

  /**
   * Returns the name of the service. It is another one after each start of the server, so nobody
   * goes on with files that may have changed.
   */
  public static String name(UUID deployment) {
    return "growth/" + deployment;
  }

  @Override
  public int longestRequestBytes() {
    return LONGEST_BYTES;
  }

  @Override
  public Answers connected() {
    return request -> {
      ByteBuffer body = request.body();
      int least = request.kind() == READ ? LONGEST_BYTES : 2 * Integer.BYTES;
      if (body.remaining() < least) {
        throw new IOException("a request of " + body.remaining() + " bytes is too short");
      }
      int node = body.getInt();
      int number = body.getInt();
      return switch (request.kind()) {
        case FILES -> files(node, number);
        case READ -> read(node, number, body.getLong(), body.getInt());
        case CHECKSUM -> checksum(node, number);
        default -> throw new IOException("no call has the kind " + request.kind());
      };
    };
  }

  private Frame files(int node, int position) throws IOException {
    byte[] all = OfferedFile.toBytes(offer.files(node));
    int start = Math.clamp(position, 0, all.length);
    int count = Math.min(PIECE_BYTES, all.length - start);
    Frame answer = Frame.allocate(FILES, count);
    answer.body().put(all, start, count);
    return answer;
  }

  private Frame read(int node, int file, long position, int mostBytes) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(Math.clamp(mostBytes, 0, PIECE_BYTES));
    int count = offer.read(node, file, piece, Math.max(0, position));
    Frame answer = Frame.allocate(READ, count);
    answer.body().put(piece.flip());
    return answer;
  }

  private Frame checksum(int node, int file) throws IOException {
    Frame answer = Frame.allocate(CHECKSUM, Integer.BYTES);
    answer.body().putInt(offer.checksum(node, file));
    return answer;
  }
}
