package io.ottla.security.token;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The plaintext of a token, which the server does not store. Immutable.
 *
 * <pre>{@code
 * ottla_k3F9x2ab_0Zr…      prefix, id (8 characters), secret part (32 characters)
 * }</pre>
 *
 * <p>The id is not secret: it identifies the token in the token file and may be logged. The secret
 * part has 190 bits of entropy, so an unsalted SHA-256 hash is sufficient to protect it.
 */
public final class Secret {
  /** The prefix of every token, which makes it recognizable to people and secret scanners. */
  public static final String PREFIX = "ottla_";

  private static final String ALPHABET =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  private static final int ID_CHARS = 8;
  private static final int SECRET_CHARS = 32;
  private static final Pattern FORMAT =
      Pattern.compile(PREFIX + "[0-9A-Za-z]{%d}_[0-9A-Za-z]{%d}".formatted(ID_CHARS, SECRET_CHARS));

  private final String text;

  private Secret(String text) {
    this.text = text;
  }

  /** Returns a new random token. */
  public static Secret random() {
    SecureRandom random = new SecureRandom();
    return new Secret(
        PREFIX + randomString(random, ID_CHARS) + "_" + randomString(random, SECRET_CHARS));
  }

  private static String randomString(SecureRandom random, int length) {
    StringBuilder builder = new StringBuilder(length);
    for (int i = 0; i < length; i++) {
      builder.append(ALPHABET.charAt(random.nextInt(ALPHABET.length())));
    }
    return builder.toString();
  }

  /** Parses a token, or returns empty if the text does not have the token format. */
  public static Optional<Secret> parse(String text) {
    return FORMAT.matcher(text).matches() ? Optional.of(new Secret(text)) : Optional.empty();
  }

  /** Returns the token's non-secret id. */
  public String id() {
    return text.substring(PREFIX.length(), PREFIX.length() + ID_CHARS);
  }

  /** Returns the SHA-256 hash of the entire plaintext. */
  byte[] hash() {
    try {
      return MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.US_ASCII));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // available in every JDK
    }
  }

  /**
   * Returns the plaintext. It is shown to the user once and must never be written to a file or log.
   */
  public String reveal() {
    return text;
  }

  /** Returns the token with its secret part redacted. */
  @Override
  public String toString() {
    return PREFIX + id() + "_…";
  }
}
