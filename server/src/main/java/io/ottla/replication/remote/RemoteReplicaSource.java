package io.ottla.replication.remote;

import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.rpc.CallRefusedException;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A checkpoint on another machine, with its files. One owner at a time.
 *
 * <p>A read that failed on its way is repeated, so a copy goes on after a cut. Each piece is
 * checked on its way, and each file once it is copied.
 */
final class RemoteReplicaSource implements ReplicaSource {
  static final byte READ = 0;
  static final byte GONE = 1;
  static final byte BUSY = 2;

  private static final Duration READ_LIMIT = Duration.ofSeconds(10);

  /** The time for making a checkpoint. If it is not enough, the next try finds it made. */
  private static final Duration SOURCE_LIMIT = Duration.ofMinutes(1);

  private static final long TRY_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final PeerClient client;
  private final int brokerId;
  private final long lease;
  private final Checkpoint checkpoint;

  private RemoteReplicaSource(PeerClient client, int brokerId, long lease, Checkpoint checkpoint) {
    this.client = client;
    this.brokerId = brokerId;
    this.lease = lease;
    this.checkpoint = checkpoint;
  }

  /**
   * Takes a source from a broker. Returns empty while the broker has none that is enough.
   *
   * @param request asks for the source
   */
  static Optional<ReplicaSource> open(
      PeerClient client, int brokerId, GroupSpec spec, Frame request) throws IOException {
    ByteBuffer answer = client.call(request, SOURCE_LIMIT).body();
    long lease = answer.getLong();
    int sizeBytes = answer.getInt();
    if (lease == 0) {
      return Optional.empty();
    }
    try {
      ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
      while (bytes.hasRemaining()) {
        if (read(client, lease, PinnedSources.CHECKPOINT, bytes, bytes.position()) == 0) {
          throw new IOException("a checkpoint of broker " + brokerId + " is short");
        }
      }
      Checkpoint checkpoint =
          Checkpoint.parse(spec.id(), bytes.array())
              .filter(RemoteReplicaSource::staysBelow)
              .orElseThrow(() -> new IOException("not a checkpoint of group " + spec.number()));
      return Optional.of(new RemoteReplicaSource(client, brokerId, lease, checkpoint));
    } catch (IOException | RuntimeException e) {
      release(client, lease);
      throw e;
    }
  }

  /** Returns whether all files of a checkpoint lie below the broker's directory. */
  private static boolean staysBelow(Checkpoint checkpoint) {
    return checkpoint.files().stream()
        .map(PinnedFile::path)
        .allMatch(
            path ->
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
    int number = checkpoint.files().indexOf(file);
    long startedNanos = System.nanoTime();
    while (true) {
      try {
        return read(client, lease, number, target, positionBytes);
      } catch (CallRefusedException | NoSuchFileException e) {
        throw e;
      } catch (IOException e) {
        if (System.nanoTime() - startedNanos > TRY_NANOS
            || Thread.currentThread().isInterrupted()) {
          throw e;
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  private static int read(
      PeerClient client, long lease, int number, ByteBuffer target, long positionBytes)
      throws IOException {
    byte[] request = new byte[2 * Long.BYTES + 2 * Integer.BYTES];
    ByteBuffer.wrap(request)
        .putLong(lease)
        .putInt(number)
        .putLong(positionBytes)
        .putInt(target.remaining());
    ByteBuffer answer = client.call(BrokerRpc.READ.frame(request), READ_LIMIT).body();
    byte result = answer.get();
    if (result == GONE) {
      throw new NoSuchFileException("file " + number + " of the checkpoint is gone");
    }
    if (result == BUSY) {
      throw new IOException("the source still waits for its disk");
    }
    int count = answer.remaining();
    target.put(answer);
    return count;
  }

  @Override
  public void close() {
    release(client, lease);
  }

  /** Releases the source. If the call fails, the lease ends by itself. */
  private static void release(PeerClient client, long lease) {
    try {
      byte[] request = ByteBuffer.allocate(Long.BYTES).putLong(lease).array();
      var _ = client.call(BrokerRpc.RELEASE.frame(request), READ_LIMIT);
    } catch (IOException e) {
      // The other broker will notice that nobody reads.
    }
  }
}
