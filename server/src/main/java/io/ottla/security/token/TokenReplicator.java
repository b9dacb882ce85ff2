package io.ottla.security.token;

import java.io.IOException;

/**
 * Commits token changes through the controller quorum before they take effect. Implementations must
 * be thread-safe.
 */
@FunctionalInterface
public interface TokenReplicator {
  /**
   * Replaces the contents of the token file on all nodes. Blocks until the change is committed.
   *
   * @return false, without changing anything, if the file no longer has the expected contents
   * @throws TokenChangeRejectedException if the new contents cannot be replicated; nothing has
   *     changed
   * @throws NotCommittedException if the change was not committed in time. The local file is
   *     unchanged, but the change may still be committed later
   */
  boolean replace(String expected, String updated) throws IOException, TokenChangeRejectedException;

  /** Thrown when a token change was not committed in time. Its outcome is unknown. */
  final class NotCommittedException extends IOException {
    private static final long serialVersionUID = 1;

    /** Creates an exception whose reason is a clause to be embedded in an error message. */
    public NotCommittedException(String reason) {
      super(reason);
    }
  }
}
