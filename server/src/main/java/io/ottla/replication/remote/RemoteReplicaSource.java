package io.ottla.replication.remote;

import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.remote.BrokerRpc.ChunkRequest;
import io.ottla.replication.remote.BrokerRpc.SourceRequest;
import io.ottla.replication.remote.PinnedSources.SourceLease;
import io.ottla.replication.rpc.CallRejectedException;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A rebuild source that reads a checkpoint and its files from another node. Not thread-safe.
 *
 * <p>Reads are retried after network errors, so a copy survives a disconnect. Each chunk is
 * checksummed in transit, and each file is verified once it has been copied.
 */
final class RemoteReplicaSource implements ReplicaSource {
  static final byte STATUS_OK = 0;
  static final byte STATUS_FILE_MISSING = 1;
  static final byte STATUS_BUSY = 2;

  private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Time allowed for the source to take a checkpoint. After a timeout, the next attempt finds the
   * checkpoint already taken.
   */
  private static final Duration OPEN_TIMEOUT = Duration.ofMinutes(1);

  private static final long RETRY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long RETRY_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final PeerClient client;
  private final int brokerId;
  private final long leaseId;
  private final Checkpoint checkpoint;
  private final Map<PinnedFile, Integer> fileNumbers = new HashMap<>();

  private RemoteReplicaSource(
      PeerClient client, int brokerId, long leaseId, Checkpoint checkpoint) {
    this.client = client;
    this.brokerId = brokerId;
    this.leaseId = leaseId;
    this.checkpoint = checkpoint;
    for (int number = 0; number < checkpoint.files().size(); number++) {
      fileNumbers.put(checkpoint.files().get(number), number);
    }
  }

  /**
   * Leases a source from a broker and downloads its checkpoint.
   *
   * @return the source, or empty if the broker has no sufficiently recent checkpoint
   */
  static Optional<ReplicaSource> open(
      PeerClient client, int brokerId, GroupSpec spec, SourceRequest request) throws IOException {
    Frame frame = BrokerRpc.OPEN_SOURCE.frame(SourceRequest.CODEC.encode(request));
    SourceLease lease = SourceLease.CODEC.decode(client.call(frame, OPEN_TIMEOUT).body());
    long leaseId = lease.id();
    if (leaseId == 0) {
      return Optional.empty();
    }
    try {
      ByteBuffer bytes = ByteBuffer.allocate(lease.checkpointBytes());
      while (bytes.hasRemaining()) {
        var read =
            new ChunkRequest(
                leaseId, PinnedSources.CHECKPOINT_FILE_NUMBER, bytes.position(), bytes.remaining());
        ByteBuffer chunk = call(client, BrokerRpc.READ, read);
        if (!chunk.hasRemaining()) {
          throw new IOException("checkpoint from broker " + brokerId + " is truncated");
        }
        bytes.put(chunk);
      }
      Checkpoint checkpoint =
          Checkpoint.parse(spec.id(), bytes.array())
              .filter(RemoteReplicaSource::hasSafePaths)
              .orElseThrow(() ->
                  new IOException("received an invalid checkpoint for group " + spec.number()));
      return Optional.of(new RemoteReplicaSource(client, brokerId, leaseId, checkpoint));
    } catch (IOException | RuntimeException e) {
      release(client, leaseId);
      throw e;
    }
  }

  /**
   * Returns whether all files of the checkpoint are inside the broker directory, to prevent path
   * traversal.
   */
  private static boolean hasSafePaths(Checkpoint checkpoint) {
    return checkpoint.files().stream()
        .map(PinnedFile::path)
        .allMatch(path ->
            !path.isAbsolute()
                && path.getNameCount() > 1
                && path.normalize().equals(path)
                && !path.startsWith(Path.of("..")));
  }

  @Override
  public Checkpoint checkpoint() {
    return checkpoint;
  }

  @Override
  public int brokerId() {
    return brokerId;
  }

  @Override
  public int read(PinnedFile file, ByteBuffer target, long positionBytes) throws IOException {
    ByteBuffer chunk = callWithRetries(BrokerRpc.READ, file, positionBytes, target.remaining());
    int bytesRead = chunk.remaining();
    target.put(chunk);
    return bytesRead;
  }

  @Override
  public int checksum(PinnedFile file, long positionBytes, int lengthBytes) throws IOException {
    return callWithRetries(BrokerRpc.CHECKSUM, file, positionBytes, lengthBytes).getInt();
  }

  private ByteBuffer callWithRetries(
      BrokerRpc rpc, PinnedFile file, long positionBytes, int maxBytes) throws IOException {
    int fileNumber = Objects.requireNonNull(fileNumbers.get(file), "not a file of the checkpoint");
    long startedNanos = System.nanoTime();
    while (true) {
      try {
        return call(client, rpc, new ChunkRequest(leaseId, fileNumber, positionBytes, maxBytes));
      } catch (CallRejectedException | NoSuchFileException e) {
        throw e;
      } catch (IOException e) {
        if (System.nanoTime() - startedNanos > RETRY_TIMEOUT_NANOS
            || Thread.currentThread().isInterrupted()) {
          throw e;
        }
        LockSupport.parkNanos(RETRY_BACKOFF_NANOS);
      }
    }
  }

  /** Sends a chunk request, and returns the data of its response. */
  private static ByteBuffer call(PeerClient client, BrokerRpc rpc, ChunkRequest request)
      throws IOException {
    Frame frame = rpc.frame(ChunkRequest.CODEC.encode(request));
    ByteBuffer response = client.call(frame, READ_TIMEOUT).body();
    byte status = response.get();
    if (status == STATUS_FILE_MISSING) {
      throw new NoSuchFileException("a file of the checkpoint no longer exists");
    }
    if (status == STATUS_BUSY) {
      throw new IOException("the source is still blocked on an earlier disk read");
    }
    return response;
  }

  @Override
  public void close() {
    release(client, leaseId);
  }

  /** Releases the lease on a best-effort basis. */
  private static void release(PeerClient client, long leaseId) {
    try {
      byte[] request = ByteBuffer.allocate(Long.BYTES).putLong(leaseId).array();
      var _ = client.call(BrokerRpc.RELEASE.frame(request), READ_TIMEOUT);
    } catch (IOException e) {
      // The lease expires once reads stop.
    }
  }
}
