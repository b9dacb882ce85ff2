package io.ottla.security.token;

/**
 * Thrown when a request to create or revoke a token is rejected. The message is suitable for users.
 */
public final class TokenChangeRejectedException extends Exception {
  private static final long serialVersionUID = 1;

  /** Creates an exception whose message explains how to resolve the problem. */
  public TokenChangeRejectedException(String message) {
    super(message);
  }
}
