package io.ottla.security.scram;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.spec.KeySpec;
import java.util.Arrays;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** A variant of SCRAM, with its hash function. */
public enum ScramMechanism {
  /** SCRAM-SHA-256 (RFC 7677). */
  SHA_256("SCRAM-SHA-256", "SHA-256", "HmacSHA256", 256),
  /** SCRAM-SHA-512. */
  SHA_512("SCRAM-SHA-512", "SHA-512", "HmacSHA512", 512);

  private final String text;
  private final String hash;
  private final String hmac;
  private final int bits;

  ScramMechanism(String text, String hash, String hmac, int bits) {
    this.text = text;
    this.hash = hash;
    this.hmac = hmac;
    this.bits = bits;
  }

  /** The name by which clients ask for this mechanism. */
  public String text() {
    return text;
  }

  /** Returns the mechanism with this name; empty if there is none. */
  public static Optional<ScramMechanism> find(String text) {
    return Arrays.stream(values()).filter(each -> each.text.equals(text)).findAny();
  }

  byte[] hash(byte[] bytes) {
    try {
      return MessageDigest.getInstance(hash).digest(bytes);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every Java has it
    }
  }

  byte[] hmac(byte[] key, byte[] bytes) {
    try {
      Mac mac = Mac.getInstance(hmac);
      mac.init(new SecretKeySpec(key, hmac));
      return mac.doFinal(bytes);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every Java has it
    }
  }

  /** Returns the salted secret, which takes {@code iterations} steps to compute. */
  byte[] salted(String secret, byte[] salt, int iterations) {
    try {
      KeySpec spec = new PBEKeySpec(secret.toCharArray(), salt, iterations, bits);
      return SecretKeyFactory.getInstance("PBKDF2With" + hmac).generateSecret(spec).getEncoded();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every Java has it
    }
  }
}
