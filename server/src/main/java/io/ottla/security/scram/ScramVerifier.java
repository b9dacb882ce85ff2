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
 * The credential that a server stores to verify a secret with SCRAM. Immutable.
 *
 * <pre>{@code
 * SCRAM-SHA-256$4096:<salt>$<stored key>:<server key>      RFC 5803; fields in Base64
 * }</pre>
 *
 * <p>The secret cannot be derived from the verifier. However, an attacker who has the verifier and
 * also observes an exchange without TLS can impersonate the client.
 *
 * <p>The salt is derived from the username. SCRAM reveals the salt to unauthenticated clients, so
 * it must be the same whether or not the user exists, on every node and across restarts. Secrets
 * are random, so they do not need a random salt.
 *
 * @param iterations the PBKDF2 iteration count
 */
public record ScramVerifier(
    ScramMechanism mechanism, int iterations, String salt, String storedKey, String serverKey) {
  /** The lowest iteration count that clients accept, which is sufficient for random secrets. */
  private static final int MIN_ITERATIONS = 4_096;

  private static final int SALT_BYTES = 16;
  private static final String BASE64_GROUP = "([A-Za-z0-9+/]+={0,2})";
  private static final Pattern FORMAT =
      Pattern.compile(
          "(SCRAM-[A-Z0-9-]+)\\$(\\d{4,7}):"
              + BASE64_GROUP
              + "\\$"
              + BASE64_GROUP
              + ":"
              + BASE64_GROUP);

  /**
   * Creates the verifier for a user's secret.
   *
   * @param secret a high-entropy secret that contains only ASCII characters
   */
  public static ScramVerifier of(ScramMechanism mechanism, String name, String secret) {
    byte[] salt = deriveSalt(mechanism, name);
    byte[] saltedPassword = mechanism.saltedPassword(secret, salt, MIN_ITERATIONS);
    byte[] clientKey = mechanism.hmac(saltedPassword, "Client Key".getBytes(US_ASCII));
    byte[] serverKey = mechanism.hmac(saltedPassword, "Server Key".getBytes(US_ASCII));
    return new ScramVerifier(
        mechanism,
        MIN_ITERATIONS,
        encode(salt),
        encode(mechanism.hash(clientKey)),
        encode(serverKey));
  }

  /**
   * Creates a verifier that accepts no proof but has the salt of a real one, so that an exchange
   * does not reveal whether the user exists.
   */
  public static ScramVerifier decoy(ScramMechanism mechanism, String name) {
    byte[] random = new byte[SALT_BYTES];
    new SecureRandom().nextBytes(random);
    String key = encode(mechanism.hash(mechanism.hash(random)));
    return new ScramVerifier(
        mechanism, MIN_ITERATIONS, encode(deriveSalt(mechanism, name)), key, key);
  }

  private static byte[] deriveSalt(ScramMechanism mechanism, String name) {
    return Arrays.copyOf(mechanism.hash(name.getBytes(UTF_8)), SALT_BYTES);
  }

  /**
   * Parses a verifier in RFC 5803 format.
   *
   * @throws IllegalArgumentException if the text is malformed or the mechanism is unknown
   */
  public static ScramVerifier parse(String text) {
    Matcher matcher = FORMAT.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException("malformed SCRAM verifier");
    }
    ScramMechanism mechanism =
        ScramMechanism.find(matcher.group(1))
            .orElseThrow(
                () -> new IllegalArgumentException("unknown SCRAM mechanism: " + matcher.group(1)));
    return new ScramVerifier(
        mechanism,
        Integer.parseInt(matcher.group(2)),
        matcher.group(3),
        matcher.group(4),
        matcher.group(5));
  }

  private static String encode(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  private static byte[] decode(String text) {
    return Base64.getDecoder().decode(text);
  }

  /**
   * Returns whether the client's proof is valid.
   *
   * @param authMessage the {@code AuthMessage} of RFC 5802: all messages so far, without the proof
   */
  boolean verifyProof(byte[] proof, byte[] authMessage) {
    byte[] storedKeyBytes = decode(storedKey);
    byte[] clientSignature = mechanism.hmac(storedKeyBytes, authMessage);
    if (proof.length != clientSignature.length) {
      return false;
    }
    byte[] clientKey = new byte[proof.length];
    for (int i = 0; i < proof.length; i++) {
      clientKey[i] = (byte) (proof[i] ^ clientSignature[i]);
    }
    return MessageDigest.isEqual(mechanism.hash(clientKey), storedKeyBytes);
  }

  /**
   * Returns the Base64-encoded {@code ServerSignature}, which proves that the server has this
   * verifier.
   */
  String serverSignature(byte[] authMessage) {
    return encode(mechanism.hmac(decode(serverKey), authMessage));
  }

  /** Returns this verifier in the format that {@link #parse} accepts. */
  @Override
  public String toString() {
    return mechanism.mechanismName()
        + "$"
        + iterations
        + ":"
        + salt
        + "$"
        + storedKey
        + ":"
        + serverKey;
  }
}
