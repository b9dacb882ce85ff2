package io.ottla.content.schema;

import org.jspecify.annotations.Nullable;

/**
 * A value does not match its schema, or exceeds a limit. The texts can contain the value's field
 * names and map keys, but none of its other content. There is no stack trace.
 */
public final class SchemaViolationException extends Exception {
  private static final long serialVersionUID = 1;

  /** The pointer if there is no inner violation, or else the name or index that leads to it. */
  private final String location;

  private final @Nullable SchemaViolationException inner;
  private final int depth;
  private final String reason;

  SchemaViolationException(String reason) {
    this("", reason);
  }

  SchemaViolationException(String pointer, String reason) {
    this(pointer, null, reason);
  }

  /** Formats nothing, because most violations only rule out one branch of a union. */
  private SchemaViolationException(
      String location, @Nullable SchemaViolationException inner, String reason) {
    super(null, null, false, false);
    this.location = location;
    this.inner = inner;
    this.depth = inner == null ? 0 : inner.depth + 1;
    this.reason = reason;
  }

  /**
   * Returns the JSON Pointer (RFC 6901) of the invalid field, which is empty for the whole value.
   */
  public String pointer() {
    return Messages.abbreviate(
        inner == null ? location : Messages.pointerTo(location) + inner.pointer());
  }

  /** Returns what is wrong with the field. */
  public String reason() {
    return Messages.abbreviate(reason);
  }

  @Override
  public String getMessage() {
    String pointer = pointer();
    return pointer.isEmpty() ? reason() : pointer + ": " + reason();
  }

  /** Returns the number of enclosing values that {@link #within} has added. */
  int depth() {
    return depth;
  }

  /** Returns this violation relative to the enclosing object or array. */
  SchemaViolationException within(Object nameOrIndex) {
    return new SchemaViolationException(nameOrIndex.toString(), this, reason);
  }
}
