package io.ottla.cluster.node.reassignment;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.replication.copy.TransferFile;
import io.ottla.replication.copy.TransferSource;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerService;
import java.io.IOException;
import java.util.UUID;

/**
 * Serves a {@link TransferSource} to a node that copies broker directories. Thread-safe.
 *
 * <p>Each request is a {@link ChunkRequest}:
 *
 * <pre>{@code
 * kind       response
 * FILES      a chunk of the file list, whatever the file index; empty at the end
 * READ       file content
 * CHECKSUM   i32 CRC-32
 * }</pre>
 */
public record FileTransferService(TransferSource source) implements PeerService {
  static final int FILES = 1;
  static final int READ = 2;
  static final int CHECKSUM = 3;

  private static final int MAX_REQUEST_BYTES = 3 * Integer.BYTES + Long.BYTES;

  /** A part of a file, or of the file list. Its position and length are clamped. */
  record ChunkRequest(int fileListId, int fileIndex, long positionBytes, int lengthBytes) {
    static final BinaryCodec<ChunkRequest> CODEC = RecordCodecs.of(ChunkRequest.class);

    ChunkRequest {
      positionBytes = Math.max(0, positionBytes);
      lengthBytes = Math.clamp(lengthBytes, 0, TransferSource.CHUNK_BYTES);
    }
  }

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
      ChunkRequest chunk = ChunkRequest.CODEC.decode(request.body());
      return switch (request.kind()) {
        case FILES -> files(chunk);
        case READ -> read(chunk);
        case CHECKSUM -> checksum(chunk);
        default -> throw new IOException("unknown request kind " + request.kind());
      };
    };
  }

  private Frame files(ChunkRequest chunk) throws IOException {
    byte[] fileList = TransferFile.toBytes(source.files(chunk.fileListId));
    int start = Math.clamp(chunk.positionBytes, 0, fileList.length);
    int count = Math.min(chunk.lengthBytes, fileList.length - start);
    Frame response = Frame.allocate(FILES, count);
    response.body().put(fileList, start, count);
    return response;
  }

  private Frame read(ChunkRequest chunk) throws IOException {
    Frame response = Frame.allocate(READ, chunk.lengthBytes);
    int count =
        source.read(chunk.fileListId, chunk.fileIndex, response.body(), chunk.positionBytes);
    if (count == chunk.lengthBytes) {
      return response;
    }
    byte[] partial = new byte[count];
    response.body().get(partial);
    return Frame.of(READ, partial);
  }

  private Frame checksum(ChunkRequest chunk) throws IOException {
    int checksum =
        source.checksum(chunk.fileListId, chunk.fileIndex, chunk.positionBytes, chunk.lengthBytes);
    Frame response = Frame.allocate(CHECKSUM, Integer.BYTES);
    response.body().putInt(checksum);
    return response;
  }
}
