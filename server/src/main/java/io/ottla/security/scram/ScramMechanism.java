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

/** A SCRAM mechanism and its hash function. */
public enum ScramMechanism {
  /** SCRAM-SHA-256 (RFC 7677). */
  SHA_256("SCRAM-SHA-256", "SHA-256", "HmacSHA256", 256),
  /** SCRAM-SHA-512. */
  SHA_512("SCRAM-SHA-512", "SHA-512", "HmacSHA512", 512);

  private final String mechanismName;
  private final String hashAlgorithm;
  private final String hmacAlgorithm;
  private final int keyBits;

  ScramMechanism(String mechanismName, String hashAlgorithm, String hmacAlgorithm, int keyBits) {
    this.mechanismName = mechanismName;
    this.hashAlgorithm = hashAlgorithm;
    this.hmacAlgorithm = hmacAlgorithm;
    this.keyBits = keyBits;
  }

  /** Returns the SASL mechanism name, such as {@code SCRAM-SHA-256}. */
  public String mechanismName() {
    return mechanismName;
  }

  /** Returns the mechanism with the given SASL name, or empty if it is not supported. */
  public static Optional<ScramMechanism> find(String mechanismName) {
    return Arrays.stream(values())
        .filter(mechanism -> mechanism.mechanismName.equals(mechanismName))
        .findAny();
  }

  byte[] hash(byte[] bytes) {
    try {
      return MessageDigest.getInstance(hashAlgorithm).digest(bytes);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // available in every JDK
    }
  }

  byte[] hmac(byte[] key, byte[] bytes) {
    try {
      Mac mac = Mac.getInstance(hmacAlgorithm);
      mac.init(new SecretKeySpec(key, hmacAlgorithm));
      return mac.doFinal(bytes);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // available in every JDK
    }
  }

  /** Computes {@code SaltedPassword} (RFC 5802, section 3) with PBKDF2. */
  byte[] saltedPassword(String secret, byte[] salt, int iterations) {
    try {
      KeySpec spec = new PBEKeySpec(secret.toCharArray(), salt, iterations, keyBits);
      return SecretKeyFactory.getInstance("PBKDF2With" + hmacAlgorithm)
          .generateSecret(spec)
          .getEncoded();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // available in every JDK
    }
  }
}
