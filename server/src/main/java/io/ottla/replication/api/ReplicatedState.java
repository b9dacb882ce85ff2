package io.ottla.replication.api;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The deterministic state machine that a group replicates, with one instance per replica.
 *
 * <p>The state after entry i is a pure function of entries 0 through i. Calls to {@link #apply},
 * {@link #capture} and {@link #restore} are serialized but may come from different threads.
 * Implementations are responsible for safely publishing their state to other threads.
 *
 * <p>A checkpoint is a Raft snapshot. It is written from a {@link Capture} of the state.
 */
public interface ReplicatedState extends AutoCloseable {
  /**
   * Restores the state from a checkpoint, or initializes an empty state. Truncates files to their
   * checkpointed length and deletes files that the checkpoint does not reference. Called once,
   * before the first {@link #apply}.
   *
   * @param checkpoint the bytes returned by {@link Capture#state}, or empty for a new replica
   * @throws LostReplicaException if data referenced by the checkpoint is missing, in which case the
   *     replica must be rebuilt
   */
  public void restore(Optional<byte[]> checkpoint) throws IOException;

  /**
   * Applies the next committed entry. An invalid client request must be reported in the result,
   * never as an exception.
   *
   * @return the result for the submitter, which must be immutable. It is not persisted, but it is
   *     sent to the node that forwarded the proposal, so it is part of the inter-node protocol
   * @throws LostReplicaException if corrupt or missing files prevent this replica from reaching the
   *     same state as the others. It applies no further entries and must be rebuilt
   * @throws IOException if this replica's disk has failed. Its broker then fails, while the other
   *     replicas keep running
   */
  Object apply(Entry entry) throws IOException;

  /**
   * Returns a number that keeps growing while {@link #apply} works on an entry that takes long. The
   * replica counts as stalled only if it stands still. Thread-safe.
   */
  default long progressWithinEntry() {
    return 0;
  }

  /**
   * Returns whether the payload of an applied entry only takes up space, so that it may stay in the
   * journal indefinitely. Thread-safe.
   */
  default boolean isPadding(ByteBuffer payload) {
    return false;
  }

  /**
   * Returns a payload that has the same effect as that of a committed entry, but no bytes that only
   * take up space. Thread-safe.
   */
  default ByteBuffer withoutPadding(ByteBuffer payload) {
    return payload;
  }

  /**
   * Returns the size of the files that further checkpoints would let the state machine delete, or
   * {@link Long#MAX_VALUE} if there are some of unknown size. Thread-safe.
   */
  default long obsoleteBytes() {
    return 0;
  }

  /**
   * Captures the current state for a checkpoint. Must be fast because it blocks the next entry.
   * Files are written and fsynced later.
   */
  Capture capture();

  /**
   * Returns the directories owned exclusively by this group, relative to the broker directory. A
   * rebuild replaces them with the directories of the files in the source's checkpoint, which must
   * also be exclusive to this group. May be called without a prior {@link #restore}.
   */
  List<Path> ownedDirectories() throws IOException;

  /**
   * Returns a verifier for the files of another replica's checkpoint, used while they are copied to
   * this broker. Called on the rebuild thread, possibly without a prior {@link #restore}.
   *
   * @param checkpoint the bytes returned by the other replica's {@link Capture#state}
   */
  default FileCheck fileCheck(byte[] checkpoint) throws IOException {
    return FileCheck.NONE;
  }

  @Override
  void close() throws IOException;

  /** The state at one index, to be checkpointed. Confined to the thread that takes checkpoints. */
  interface Capture {
    /** Fsyncs every file and directory that {@link #state} references. */
    void force() throws IOException;

    /** Returns the serialized state, which is identical on all replicas at the same index. */
    byte[] state();

    /**
     * Returns the files that the state references, relative to the broker directory, with their
     * checkpointed lengths. A rebuild copies exactly these bytes.
     */
    List<PinnedFile> files();

    /**
     * Returns the files that this checkpoint no longer references. The result is kept at least
     * until the next checkpoint, so it must not retain the captured state.
     */
    ObsoleteFiles obsoleteFiles();
  }

  /** Files that only older checkpoints reference. */
  interface ObsoleteFiles {
    ObsoleteFiles NONE = () -> {};

    /**
     * Allows the state machine to delete the files. Called once the checkpoint is durable and no
     * restart or rebuild needs an older one.
     */
    void release() throws IOException;
  }

  /**
   * The first {@code lengthBytes} bytes of a file. This prefix is immutable, so it can be copied
   * while the file grows.
   *
   * @param path relative to the broker directory
   */
  record PinnedFile(Path path, long lengthBytes) {}

  /**
   * Indicates that data referenced by a replica's checkpoint is missing from its files or does not
   * match.
   */
  final class LostReplicaException extends IOException {
    private static final long serialVersionUID = 1L;

    public LostReplicaException(String message) {
      super(message);
    }
  }
}
