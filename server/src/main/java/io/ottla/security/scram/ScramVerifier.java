package io.ottla.security.scram;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A verifier of a secret, which a server keeps to check it by SCRAM. Immutable.
 *
 * <pre>{@code
 * SCRAM-SHA-256$4096:<salt>$<stored key>:<server key>      (RFC 5803), the parts in Base64
 * }</pre>
 *
 * Who has a verifier cannot compute the secret. But who has it and also reads an exchange without
 * TLS can compute enough to pass for the caller.
 *
 * <p>The salt follows from the caller's name. Anybody is told the salt of a name, so it must be the
 * same whether or not the name exists, on each node and after each start. Secrets are random, and
 * need no random salt.
 *
 * @param iterations the steps that each guess of the secret takes
 */
public record ScramVerifier(
    ScramMechanism mechanism, int iterations, String salt, String storedKey, String serverKey) {
  /** The fewest steps that clients accept. Random secrets need no more. */
  private static final int FEWEST_ITERATIONS = 4_096;

  private static final int SALT_BYTES = 16;
  private static final String PART = "([A-Za-z0-9+/]+={0,2})";
  private static final Pattern FORM =
      Pattern.compile("(SCRAM-[A-Z0-9-]+)\\$(\\d{4,7}):" + PART + "\\$" + PART + ":" + PART);

  /** Returns a new verifier of a secret, which has many random bits and only ASCII letters. */
  public static ScramVerifier of(ScramMechanism mechanism, String name, String secret) {
    byte[] salt = saltOf(mechanism, name);
    byte[] salted = mechanism.salted(secret, salt, FEWEST_ITERATIONS);
    byte[] clientKey = mechanism.hmac(salted, "Client Key".getBytes(US_ASCII));
    byte[] serverKey = mechanism.hmac(salted, "Server Key".getBytes(US_ASCII));
    return new ScramVerifier(
        mechanism,
        FEWEST_ITERATIONS,
        encode(salt),
        encode(mechanism.hash(clientKey)),
        encode(serverKey));
  }

  /** Returns a verifier that looks like that of a name, and for which nobody has a proof. */
  public static ScramVerifier madeUp(ScramMechanism mechanism, String name) {
    byte[] random = new byte[SALT_BYTES];
    new SecureRandom().nextBytes(random);
    String key = encode(mechanism.hash(mechanism.hash(random)));
    return new ScramVerifier(
        mechanism, FEWEST_ITERATIONS, encode(saltOf(mechanism, name)), key, key);
  }

  private static byte[] saltOf(ScramMechanism mechanism, String name) {
    return Arrays.copyOf(mechanism.hash(name.getBytes(UTF_8)), SALT_BYTES);
  }

  /** Reads the text of a verifier. Throws an {@link IllegalArgumentException} if it is none. */
  public static ScramVerifier parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException("a verifier for SCRAM has another form");
    }
    ScramMechanism mechanism =
        ScramMechanism.find(parts.group(1))
            .orElseThrow(() -> new IllegalArgumentException("unknown: " + parts.group(1)));
    return new ScramVerifier(
        mechanism,
        Integer.parseInt(parts.group(2)),
        parts.group(3),
        parts.group(4),
        parts.group(5));
  }

  private static String encode(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  private static byte[] decode(String text) {
    return Base64.getDecoder().decode(text);
  }

  /**
   * Returns whether a client knows the secret.
   *
   * @param exchange all messages but the proof, as RFC 5802 puts them together
   */
  boolean isProof(byte[] proof, byte[] exchange) {
    byte[] stored = decode(storedKey);
    byte[] signature = mechanism.hmac(stored, exchange);
    if (proof.length != signature.length) {
      return false;
    }
    byte[] clientKey = new byte[proof.length];
    for (int i = 0; i < proof.length; i++) {
      clientKey[i] = (byte) (proof[i] ^ signature[i]);
    }
    return MessageDigest.isEqual(mechanism.hash(clientKey), stored);
  }

  /** Returns the proof that the server has this verifier, in Base64. */
  String serverSignature(byte[] exchange) {
    return encode(mechanism.hmac(decode(serverKey), exchange));
  }

  /** The text from which the same verifier is read. */
  @Override
  public String toString() {
    return mechanism.text() + "$" + iterations + ":" + salt + "$" + storedKey + ":" + serverKey;
  }
}
