package io.ottla.security.token;

import java.io.IOException;

/** Has the other nodes agree to a change of the tokens before it counts. Thread-safe. */
@FunctionalInterface
public interface TokenReplicator {
  /**
   * Replaces the text of the file of tokens, here and on all other nodes.
   *
   * @return false if the file has another text than {@code before} by now; nothing was changed then
   * @throws TokenRefusedException if the new text cannot be shared; nothing was changed then
   * @throws NotAgreedException if the nodes have not agreed in time. This file is as it was, but
   *     they may still agree on the change
   */
  boolean replace(String before, String after) throws IOException, TokenRefusedException;

  /** Signals that the nodes have not agreed in time. */
  final class NotAgreedException extends IOException {
    private static final long serialVersionUID = 1;

    /** Creates an exception; the reason is a part of a sentence. */
    public NotAgreedException(String reason) {
      super(reason);
    }
  }
}
