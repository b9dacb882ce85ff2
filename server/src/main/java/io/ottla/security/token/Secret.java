package io.ottla.security.token;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The text of a token, which only its user keeps. Immutable.
 *
 * <pre>{@code
 * ottla_k3F9x2ab_0Zr…      prefix, id (8 characters), secret part (32 characters)
 * }</pre>
 *
 * The id is no secret: it finds the token in the file, and may stand in logs. The secret part has
 * 190 random bits, so a plain SHA-256 protects it.
 */
public final class Secret {
  /** The beginning of each token, by which people and scanners recognise one. */
  public static final String PREFIX = "ottla_";

  private static final String LETTERS =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  private static final int ID_CHARS = 8;
  private static final int SECRET_CHARS = 32;
  private static final Pattern FORM =
      Pattern.compile(PREFIX + "[0-9A-Za-z]{%d}_[0-9A-Za-z]{%d}".formatted(ID_CHARS, SECRET_CHARS));

  private final String text;

  private Secret(String text) {
    this.text = text;
  }

  /** Returns a new random token. */
  public static Secret random() {
    SecureRandom random = new SecureRandom();
    return new Secret(PREFIX + letters(random, ID_CHARS) + "_" + letters(random, SECRET_CHARS));
  }

  private static String letters(SecureRandom random, int count) {
    StringBuilder letters = new StringBuilder(count);
    for (int i = 0; i < count; i++) {
      letters.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
    }
    return letters.toString();
  }

  /** Returns the token with this text; empty if no token looks like it. */
  public static Optional<Secret> parse(String text) {
    return FORM.matcher(text).matches() ? Optional.of(new Secret(text)) : Optional.empty();
  }

  /** The part that is no secret. */
  public String id() {
    return text.substring(PREFIX.length(), PREFIX.length() + ID_CHARS);
  }

  /** Returns the SHA-256 of the whole text. */
  byte[] hash() {
    try {
      return MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.US_ASCII));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // every Java has it
    }
  }

  /** The whole text, to be shown once and never written to a file or log. */
  public String reveal() {
    return text;
  }

  /** The token without its secret part. */
  @Override
  public String toString() {
    return PREFIX + id() + "_…";
  }
}
