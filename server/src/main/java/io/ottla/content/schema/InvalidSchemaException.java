package io.ottla.content.schema;

/** A schema is malformed, unsupported or exceeds a limit. The message is meant for its author. */
public final class InvalidSchemaException extends Exception {
  private static final long serialVersionUID = 1;

  public InvalidSchemaException(String message) {
    super(Messages.abbreviate(message));
  }

  InvalidSchemaException(String message, Throwable cause) {
    super(Messages.abbreviate(message), cause);
  }
}
