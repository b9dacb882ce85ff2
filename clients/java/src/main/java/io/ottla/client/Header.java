package io.ottla.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A header of a record: a name and an optional value. Immutable, as long as nobody changes the
 * value's array.
 *
 * @param name the name, which may occur several times in a record
 * @param value the value's bytes; null for no value
 */
@SuppressWarnings("ArrayRecordComponent")
public record Header(String name, byte @Nullable [] value) {
  /**
   * Checks that there is a name.
   *
   * @param name the header's name
   * @param value its bytes; null for none
   */
  public Header(String name, byte @Nullable [] value) {
    // With a compact constructor, callers in other modules would not see the array's @Nullable.
    this.name = Objects.requireNonNull(name, "name");
    this.value = value;
  }

  /**
   * {@return a header whose value is a text}
   *
   * @param name the name
   * @param value the text, kept as UTF-8
   */
  public static Header of(String name, String value) {
    return new Header(name, value.getBytes(StandardCharsets.UTF_8));
  }

  /** {@return the value read as UTF-8, or null if there is none} */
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
