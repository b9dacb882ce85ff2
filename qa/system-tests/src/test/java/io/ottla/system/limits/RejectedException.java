package io.ottla.system.limits;

/** An error response on either protocol. */
final class RejectedException extends Exception {
  private static final long serialVersionUID = 1;

  private final String code;
  private final boolean temporary;

  RejectedException(String code, boolean temporary, String response) {
    super(code + ": " + response);
    this.code = code;
    this.temporary = temporary;
  }

  /** Returns the HTTP API's error code, or the name of the Kafka error. */
  String code() {
    return code;
  }

  /** Returns whether a busy server may return this error regardless of its state. */
  boolean isTemporary() {
    return temporary;
  }
}
