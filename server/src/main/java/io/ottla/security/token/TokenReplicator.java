package io.ottla.security.token;

import io.ottla.platform.result.ServiceException;
import java.io.IOException;
import java.util.List;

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
   * @throws ServiceException if the new contents cannot be replicated; nothing has changed
   * @throws NotCommittedException if the change was not committed in time. The local file is
   *     unchanged, but the change may still be committed later
   */
  boolean replace(TokenSet expected, TokenSet updated) throws IOException;

  /**
   * Blocks for a few seconds at most, until so many nodes have stored the committed tokens that all
   * others will either receive them or stop accepting tokens.
   *
   * @return an empty list on success, otherwise the ids of the nodes that may keep accepting
   *     revoked tokens
   */
  default List<Integer> awaitPropagation() throws InterruptedException {
    return List.of();
  }

  /** Thrown when a token change was not committed in time. Its outcome is unknown. */
  final class NotCommittedException extends IOException {
    private static final long serialVersionUID = 1;

    /** Creates an exception whose reason is a clause to be embedded in an error message. */
    public NotCommittedException(String reason) {
      super(reason);
    }
  }
}
