package io.ottla.replication.api;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The deterministic state machine that a group replicates, with one instance per replica.
 *
 * <p>The state after entry i is a pure function of the entries 0 to i. Only one thread at a time
 * calls {@link #apply}, {@link #capture} or {@link #restore}, but not always the same thread.
 * Implementations publish their state to other threads themselves.
 */
public interface ReplicatedState extends AutoCloseable {
  /**
   * Restores the state from a checkpoint, or starts empty. Cuts files back to the checkpoint, and
   * removes files that it does not name. Called once, before the first {@link #apply}.
   *
   * @param checkpoint the bytes that {@link Capture#state} returned; empty for a fresh replica
   * @throws LostReplicaException if files hold less than the checkpoint promises; the replica must
   *     then be rebuilt
   */
  public void restore(Optional<byte[]> checkpoint) throws IOException;

  /**
   * Applies the next entry.
   *
   * @return the result for the submitter, which must be immutable. It is not persisted, but it is
   *     sent to the node that forwarded the proposal, so it is part of the inter-node protocol
   * @throws LostReplicaException if damaged files keep this replica from doing what the other
   *     replicas do. It must be rebuilt, and nothing more is applied to it
   * @throws IOException if this replica's disk failed. Its broker then fails, and the others go on.
   *     A user's mistake is a result, never an exception
   */
  Object apply(Entry entry) throws IOException;

  /**
   * Copies what a checkpoint at this point needs. Must be fast, since the next entry waits for it.
   * Files are forced and written later.
   */
  Capture capture();

  /**
   * Returns the directories that belong to this group alone, relative to the broker's directory. A
   * rebuild replaces them by the directories of the files that the source's checkpoint names. Those
   * must belong to this group alone, too. May be called on an instance that was not restored.
   */
  List<Path> ownedDirectories() throws IOException;

  /**
   * Returns a check for the files of another replica's checkpoint while they are copied to this
   * broker. Called on the rebuild's thread, perhaps on an instance that was not restored.
   *
   * @param checkpoint the bytes that the other replica's {@link Capture#state} returned
   */
  default FileCheck fileCheck(byte[] checkpoint) throws IOException {
    return FileCheck.NONE;
  }

  @Override
  void close() throws IOException;

  /** The state at one index. Used by the checkpoint thread only. */
  interface Capture {
    /** Forces every file and directory that {@link #state} names. */
    void force() throws IOException;

    /** The state's bytes, the same on every replica that captures at the same index. */
    byte[] state();

    /**
     * The files that the state names, relative to the broker's directory, with the number of bytes
     * of each that count. A rebuild copies exactly these bytes.
     */
    List<PinnedFile> files();

    /**
     * Lets the state remove files that this checkpoint does not name. Called once the checkpoint is
     * durable and no start or rebuild needs an older one.
     */
    void durable() throws IOException;
  }

  /**
   * The first {@code lengthBytes} of a file. These bytes never change, so they may be copied while
   * the file grows.
   *
   * @param path relative to the broker's directory
   */
  record PinnedFile(Path path, long lengthBytes) {}

  /** Signals that a replica's files hold less than its checkpoint promises, or other data. */
  final class LostReplicaException extends IOException {
    private static final long serialVersionUID = 1L;

    public LostReplicaException(String fact) {
      super(fact);
    }
  }
}
