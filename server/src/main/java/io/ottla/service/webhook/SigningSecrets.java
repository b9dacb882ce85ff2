package io.ottla.service.webhook;

import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Webhook;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Generates, validates and rotates the secrets of Standard Webhooks 1.0.0. Stateless. */
final class SigningSecrets {
  private static final String PREFIX = "whsec_";
  private static final int MIN_KEY_BYTES = 24;
  private static final int MAX_KEY_BYTES = 64;
  private static final int GENERATED_KEY_BYTES = 32;
  private static final int MAX_ACTIVE_SECRETS = 4;
  private static final Duration ROTATION_GRACE_PERIOD = Duration.ofHours(24);

  private SigningSecrets() {}

  static String generate() {
    byte[] key = new byte[GENERATED_KEY_BYTES];
    new SecureRandom().nextBytes(key);
    return PREFIX + Base64.getEncoder().encodeToString(key);
  }

  /** Checks that a secret is well-formed. The error does not quote it. */
  static void validate(String secret) {
    if (!isValid(secret)) {
      throw ServiceException.invalid(
          "secret",
          "secret must be %s followed by %s to %s bytes in base64"
              .formatted(PREFIX, MIN_KEY_BYTES, MAX_KEY_BYTES));
    }
  }

  private static boolean isValid(String secret) {
    try {
      int keyBytes = secret.startsWith(PREFIX) ? keyOf(secret).length : 0;
      return keyBytes >= MIN_KEY_BYTES && keyBytes <= MAX_KEY_BYTES;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  static byte[] keyOf(String secret) {
    return Base64.getDecoder().decode(secret.substring(PREFIX.length()));
  }

  /** Returns the secrets that sign a request at the given time, in epoch milliseconds. */
  static List<String> activeAt(Webhook webhook, long nowMs) {
    return nowMs - webhook.rotatedAtMs() < ROTATION_GRACE_PERIOD.toMillis()
        ? webhook.secrets()
        : webhook.secrets().stream().limit(1).toList();
  }

  /**
   * Makes a secret the current one. The oldest active secret always stays active, because the
   * endpoint still has it if the responses to all later rotations were lost.
   */
  static Webhook rotate(Webhook webhook, String secret, long nowMs) {
    if (webhook.secrets().indexOf(secret) == 0) {
      return webhook;
    }
    List<String> secrets = new ArrayList<>(activeAt(webhook, nowMs));
    secrets.remove(secret);
    secrets.addFirst(secret);
    if (secrets.size() > MAX_ACTIVE_SECRETS) {
      secrets.remove(secrets.size() - 2);
    }
    return webhook.withSecrets(secrets, nowMs);
  }
}
