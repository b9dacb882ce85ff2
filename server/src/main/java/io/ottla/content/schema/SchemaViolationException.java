package io.ottla.content.schema;

/**
 * A value does not match its schema, or exceeds a limit. The texts can contain the value's field
 * names and map keys, but none of its other content. There is no stack trace.
 */
public final class SchemaViolationException extends Exception {
  private static final long serialVersionUID = 1;

  private final String pointer;
  private final String reason;

  SchemaViolationException(String reason) {
    this("", reason);
  }

  SchemaViolationException(String pointer, String reason) {
    super(null, null, false, false);
    this.pointer = Messages.abbreviate(pointer);
    this.reason = Messages.abbreviate(reason);
  }

  /**
   * Returns the JSON Pointer (RFC 6901) of the invalid field, which is empty for the whole value.
   */
  public String pointer() {
    return pointer;
  }

  /** Returns what is wrong with the field. */
  public String reason() {
    return reason;
  }

  @Override
  public String getMessage() {
    return pointer.isEmpty() ? reason : pointer + ": " + reason;
  }

  /** Returns this violation relative to the enclosing object or array. */
  SchemaViolationException within(Object nameOrIndex) {
    return new SchemaViolationException(Messages.pointerTo(nameOrIndex) + pointer, reason);
  }
}
