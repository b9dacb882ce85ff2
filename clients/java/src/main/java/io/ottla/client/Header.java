package io.ottla.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record header: a name and an optional value. Immutable, provided that the value array is not
 * modified.
 *
 * @param name the name, which need not be unique within a record
 * @param value the value; may be null
 */
@SuppressWarnings("ArrayRecordComponent")
@Stable
public record Header(String name, byte @Nullable [] value) {
  /**
   * Creates a header. The value is not copied.
   *
   * @param name the name; must not be null
   * @param value the value; may be null
   */
  public Header(String name, byte @Nullable [] value) {
    // With a compact constructor, callers in other modules would not see the array's @Nullable.
    this.name = Objects.requireNonNull(name, "name");
    this.value = value;
  }

  /**
   * {@return a header with a string value}
   *
   * @param name the name
   * @param value the value, which is encoded as UTF-8
   * @throws IllegalArgumentException if the value has an unpaired surrogate
   */
  public static Header of(String name, String value) {
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(value)) {
      throw new IllegalArgumentException("The header value has an unpaired surrogate.");
    }
    return new Header(name, value.getBytes(StandardCharsets.UTF_8));
  }

  /** {@return the value decoded as UTF-8, or null if there is none} */
  public @Nullable String text() {
    return value == null ? null : new String(value, StandardCharsets.UTF_8);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Header header
        && name.equals(header.name)
        && Arrays.equals(value, header.value);
  }

  @Override
  public int hashCode() {
    return 31 * name.hashCode() + Arrays.hashCode(value);
  }

  @Override
  public String toString() {
    return name + "=" + text();
  }
}
