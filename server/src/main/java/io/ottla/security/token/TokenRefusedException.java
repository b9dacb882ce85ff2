package io.ottla.security.token;

/** A change of the tokens that was refused. Its message is for the person who asked for it. */
public final class TokenRefusedException extends Exception {
  private static final long serialVersionUID = 1;

  /** Creates an exception with a sentence that says what to do. */
  public TokenRefusedException(String message) {
    super(message);
  }
}
