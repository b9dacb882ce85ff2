package io.ottla.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SignatureException;
import java.time.Instant;
import java.util.Base64;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Verifies signatures according to Standard Webhooks 1.0.0. The specification's Java library takes
 * the body as a string, so it cannot verify a body that is not UTF-8. Immutable.
 */
final class WebhookVerifier {
  private static final String PREFIX = "whsec_";
  private static final long MAX_CLOCK_SKEW_SECONDS = 300;

  private final SecretKeySpec key;

  /** Throws {@link IllegalArgumentException} unless the secret is whsec_ and base64. */
  WebhookVerifier(String secret) {
    if (!secret.startsWith(PREFIX)) {
      throw new IllegalArgumentException("the secret does not start with " + PREFIX);
    }
    key =
        new SecretKeySpec(
            Base64.getDecoder().decode(secret.substring(PREFIX.length())), "HmacSHA256");
  }

  /** Throws unless the request is recent and one of its signatures matches. */
  void verify(Headers headers, byte[] body, Instant now) throws GeneralSecurityException {
    String timestamp = required(headers, "webhook-timestamp");
    if (!timestamp.matches("\\d{1,18}")
        || Math.abs(now.getEpochSecond() - Long.parseLong(timestamp)) > MAX_CLOCK_SKEW_SECONDS) {
      throw new SignatureException("webhook-timestamp is not within five minutes of now");
    }
    Mac mac = Mac.getInstance(key.getAlgorithm());
    mac.init(key);
    mac.update((required(headers, "webhook-id") + "." + timestamp + ".").getBytes(UTF_8));
    byte[] expected =
        ("v1," + Base64.getEncoder().encodeToString(mac.doFinal(body))).getBytes(UTF_8);
    if (Stream.of(required(headers, "webhook-signature").split(" ", -1))
        .noneMatch(signature -> MessageDigest.isEqual(expected, signature.getBytes(UTF_8)))) {
      throw new SignatureException("no signature matches");
    }
  }

  private static String required(Headers headers, String name) throws SignatureException {
    String value = headers.getFirst(name);
    if (value == null) {
      throw new SignatureException("the header " + name + " is missing");
    }
    return value;
  }
}
