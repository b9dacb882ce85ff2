package io.ottla.cluster.reassignment;

import io.ottla.replication.copy.TransferFile;
import io.ottla.replication.copy.TransferSource;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerService;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Serves a {@link TransferSource} to a node that copies broker directories. Thread-safe.
 *
 * <p>Each request starts with the file list id as an i32:
 *
 * <pre>{@code
 * kind       remaining fields                          response
 * FILES      i32 position                              file list chunk; empty at the end
 * READ       i32 file | i64 position | i32 max bytes   file content
 * CHECKSUM   i32 file | i64 position | i32 length      i32 CRC-32
 * }</pre>
 */
public record FileTransferService(TransferSource source) implements PeerService {
  static final int FILES = 1;
  static final int READ = 2;
  static final int CHECKSUM = 3;

  private static final int MAX_REQUEST_BYTES = 3 * Integer.BYTES + Long.BYTES;

  /**
   * Returns the service name for a single-node migration. The deployment id changes with every
   * restart of the source, so a transfer cannot continue on files that may have changed.
   */
  public static String migrationServiceName(UUID deploymentId) {
    return "migration/" + deploymentId;
  }

  @Override
  public int maxRequestBytes() {
    return MAX_REQUEST_BYTES;
  }

  /** Returns true, because file reads would block a virtual thread carrier that requests need. */
  @Override
  public boolean usesPlatformThreads() {
    return true;
  }

  @Override
  public ConnectionHandler newHandler() {
    return request -> {
      ByteBuffer body = request.body();
      int minBytes = request.kind() != FILES ? MAX_REQUEST_BYTES : 2 * Integer.BYTES;
      if (body.remaining() < minBytes) {
        throw new IOException("request is too short: " + body.remaining() + " bytes");
      }
      int fileListId = body.getInt();
      int fileOrPosition = body.getInt();
      return switch (request.kind()) {
        case FILES -> files(fileListId, fileOrPosition);
        case READ -> read(fileListId, fileOrPosition, body.getLong(), body.getInt());
        case CHECKSUM -> checksum(fileListId, fileOrPosition, body.getLong(), body.getInt());
        default -> throw new IOException("unknown request kind " + request.kind());
      };
    };
  }

  private Frame files(int fileListId, int position) throws IOException {
    byte[] fileList = TransferFile.toBytes(source.files(fileListId));
    int start = Math.clamp(position, 0, fileList.length);
    int count = Math.min(TransferSource.CHUNK_BYTES, fileList.length - start);
    Frame response = Frame.allocate(FILES, count);
    response.body().put(fileList, start, count);
    return response;
  }

  private Frame read(int fileListId, int fileIndex, long position, int maxBytes)
      throws IOException {
    int length = Math.clamp(maxBytes, 0, TransferSource.CHUNK_BYTES);
    Frame response = Frame.allocate(READ, length);
    int count = source.read(fileListId, fileIndex, response.body(), Math.max(0, position));
    if (count == length) {
      return response;
    }
    byte[] partial = new byte[count];
    response.body().get(partial);
    return Frame.of(READ, partial);
  }

  private Frame checksum(int fileListId, int fileIndex, long position, int lengthBytes)
      throws IOException {
    Frame response = Frame.allocate(CHECKSUM, Integer.BYTES);
    response
        .body()
        .putInt(
            source.checksum(
                fileListId,
                fileIndex,
                Math.max(0, position),
                Math.clamp(lengthBytes, 0, TransferSource.CHUNK_BYTES)));
    return response;
  }
}
