package io.ottla.content.filter;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cel.common.values.CelByteString;
import dev.cel.common.values.NullValue;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Converts bytes and claims to the Java types that cel-java expects. */
final class CelValues {
  private static final int REPLACEMENT_CHARACTER = 0xfffd;

  private CelValues() {}

  /** Like {@link #ofBytes(byte[])}. Does not change the buffer's position. */
  static Object ofBytes(@Nullable ByteBuffer buffer) {
    return ofBytes(copyOf(buffer));
  }

  /**
   * Returns a string for valid UTF-8, and otherwise a byte string, so that different bytes never
   * compare equal.
   */
  static Object ofBytes(byte @Nullable [] bytes) {
    if (bytes == null) {
      return NullValue.NULL_VALUE;
    }
    String text = new String(bytes, UTF_8);
    boolean isValid =
        text.indexOf(REPLACEMENT_CHARACTER) < 0 || Arrays.equals(text.getBytes(UTF_8), bytes);
    return isValid ? text : CelByteString.of(bytes);
  }

  static byte @Nullable [] copyOf(@Nullable ByteBuffer buffer) {
    if (buffer == null) {
      return null;
    }
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    return bytes;
  }

  /** Converts claims. Omits null values, which would equal the key of any event without one. */
  static Map<String, Object> ofClaims(Map<?, ?> claims) {
    Map<String, Object> converted = new HashMap<>();
    claims.forEach((name, claim) -> {
      if (claim != null) {
        converted.put(name.toString(), ofClaim(claim));
      }
    });
    return converted;
  }

  private static Object ofClaim(Object claim) {
    return switch (claim) {
      case Map<?, ?> map -> ofClaims(map);
      case Collection<?> list ->
          list.stream().filter(Objects::nonNull).map(CelValues::ofClaim).toList();
      default -> claim;
    };
  }
}
