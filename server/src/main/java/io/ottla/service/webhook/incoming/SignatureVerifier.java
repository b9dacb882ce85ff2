package io.ottla.service.webhook.incoming;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.IncomingWebhook.Encoding;
import io.ottla.state.metadata.IncomingWebhook.SignatureFormat;
import io.ottla.state.metadata.IncomingWebhook.Verification;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Verifies that the sender of a request has a secret of an incoming webhook. Stateless.
 *
 * <p>Each signature is an HMAC-SHA256:
 *
 * <pre>{@code
 * method                   header                                 signed content
 * Standard Webhooks 1.0.0  webhook-signature: v1,BASE64 ...       id.timestamp.body
 * GitHub                   X-Hub-Signature-256: sha256=HEX        body
 * Stripe                   Stripe-Signature: t=SECONDS,v1=HEX,... timestamp.body
 * Shopify                  X-Shopify-Hmac-SHA256: BASE64          body
 * Slack                    X-Slack-Signature: v0=HEX              v0:timestamp:body
 * HMAC                     any: [LABEL=]HEX or BASE64,...         body
 * }</pre>
 *
 * <p>The other methods send the secret itself.
 *
 * <p>Invariants: comparisons take constant time. The body is hashed at most once per secret,
 * however many signatures a request has. An error quotes nothing from the request or the secret.
 */
public final class SignatureVerifier {
  private static final String ALGORITHM = "HmacSHA256";
  private static final Pattern SECRET = Pattern.compile("[!-~][ -~]{14,254}[!-~]");
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{\\w+}|^\\$[A-Z][A-Z0-9_]*$");

  /** Too short to match base64 up to its padding. */
  private static final Pattern LABEL = Pattern.compile("^[\\w-]{1,20}=");

  private static final Pattern EPOCH_SECONDS = Pattern.compile("[0-9]{1,12}");

  private SignatureVerifier() {}

  /**
   * The parts of a request that are verified.
   *
   * @param headers returns the value of a header, given its name in lower case
   * @param password the bearer token or the password of basic authentication
   * @param body not modified
   */
  public record SignedRequest(
      Function<String, Optional<String>> headers, Optional<String> password, ByteBuffer body) {
    private String header(String name) {
      return headers.apply(name).orElse("");
    }
  }

  /**
   * What a request presents as proof. A missing part is empty.
   *
   * @param header the name of the header with the signatures
   * @param prefix the signed content that precedes the body
   * @param encoding that of the signatures; empty if they are the secret itself
   */
  private record Proof(
      String header,
      List<String> signatures,
      Optional<Encoding> encoding,
      String timestamp,
      String prefix) {
    static Proof ofBody(String header, List<String> signatures, Encoding encoding) {
      return new Proof(header, signatures, Optional.of(encoding), "", "");
    }

    static Proof ofSecret(String header, Optional<String> secret) {
      return new Proof(header, secret.stream().toList(), Optional.empty(), "", "");
    }
  }

  /** Returns the rule that a secret violates, if any. */
  static Optional<String> checkSecret(Verification method, String secret) {
    if (!SECRET.matcher(secret).matches()) {
      return Optional.of(
          "must have 16 to 256 printable ASCII characters, and no surrounding spaces");
    }
    if (VARIABLE.matcher(secret).find()) {
      // Everyone who can read the manifest would know this secret.
      return Optional.of("contains a variable that was not replaced; use envsubst");
    }
    try {
      keyOf(method, secret);
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.of("must be base64, optionally preceded by whsec_");
    }
  }

  /**
   * Verifies a request.
   *
   * @param nowMs the wall-clock time
   * @return the reason for rejecting it, or empty if it is authentic and recent
   */
  public static Optional<String> check(IncomingWebhook webhook, SignedRequest request, long nowMs) {
    Verification method = webhook.verification();
    Proof proof = proofOf(webhook, request);
    if (proof.signatures().isEmpty()) {
      return Optional.of("The " + proof.header() + " header is missing or malformed.");
    }
    if (method.signsTimestamp() && !EPOCH_SECONDS.matcher(proof.timestamp()).matches()) {
      return Optional.of("The signature has no timestamp in seconds since the epoch.");
    }
    Predicate<String> matches = secret -> matches(method, secret, proof, request.body());
    if (!matches.test(webhook.secrets().current())
        && webhook.secrets().previousAt(nowMs).filter(matches).isEmpty()) {
      return Optional.of(
          "The "
              + proof.header()
              + " header does not match. Check the secret, and that no proxy changes the request.");
    }
    if (method.signsTimestamp()
        && Math.abs(nowMs - Long.parseLong(proof.timestamp()) * 1000) > webhook.toleranceMs()) {
      return Optional.of(
          "The signed timestamp differs from the server's clock by more than tolerance_ms.");
    }
    return Optional.empty();
  }

  /**
   * Returns the response to a challenge of the Standard Webhooks extension "Webhook endpoint
   * verification". Its key is derived from the secret, so it is not the signature of any request,
   * and anyone may get it.
   */
  public static String respondTo(String challenge, IncomingWebhook webhook) {
    byte[] secret = keyOf(webhook.verification(), webhook.secrets().current());
    byte[] key = hmac(secret, "", UTF_8.encode("wev-v1"));
    return "v1," + Base64.getEncoder().encodeToString(hmac(key, "", UTF_8.encode(challenge)));
  }

  private static Proof proofOf(IncomingWebhook webhook, SignedRequest request) {
    return switch (webhook.verification()) {
      case STANDARD_WEBHOOKS -> {
        String timestamp = request.header("webhook-timestamp");
        yield new Proof(
            "webhook-signature",
            elements(request.header("webhook-signature"), " ", "v1,"),
            Optional.of(Encoding.BASE64),
            timestamp,
            request.header("webhook-id") + "." + timestamp + ".");
      }
      case GITHUB ->
          Proof.ofBody(
              "X-Hub-Signature-256",
              elements(request.header("x-hub-signature-256"), ",", "sha256="),
              Encoding.HEX);
      case STRIPE -> {
        String header = request.header("stripe-signature");
        String timestamp = elements(header, ",", "t=").stream().findFirst().orElse("");
        yield new Proof(
            "Stripe-Signature",
            elements(header, ",", "v1="),
            Optional.of(Encoding.HEX),
            timestamp,
            timestamp + ".");
      }
      case SHOPIFY ->
          Proof.ofBody(
              "X-Shopify-Hmac-SHA256",
              request.headers().apply("x-shopify-hmac-sha256").stream().toList(),
              Encoding.BASE64);
      case SLACK -> {
        String timestamp = request.header("x-slack-request-timestamp");
        yield new Proof(
            "X-Slack-Signature",
            elements(request.header("x-slack-signature"), ",", "v0="),
            Optional.of(Encoding.HEX),
            timestamp,
            "v0:" + timestamp + ":");
      }
      case HMAC -> proofOf(webhook.signature().orElseThrow(), request);
      case GITLAB -> Proof.ofSecret("X-Gitlab-Token", request.headers().apply("x-gitlab-token"));
      case PASSWORD -> Proof.ofSecret("Authorization", request.password());
    };
  }

  private static Proof proofOf(SignatureFormat format, SignedRequest request) {
    List<String> signatures =
        elements(request.header(format.header()), ",", "").stream()
            .map(element -> LABEL.matcher(element).replaceFirst(""))
            .map(text -> format.encoding() == Encoding.HEX ? text.toLowerCase(Locale.ROOT) : text)
            .filter(text -> !text.isEmpty())
            .toList();
    return Proof.ofBody(format.header(), signatures, format.encoding());
  }

  /** Returns the elements of a list that start with a label, without that label. */
  private static List<String> elements(String list, String separator, String label) {
    return Stream.of(list.split(separator, -1))
        .map(String::strip)
        .filter(element -> element.startsWith(label))
        .map(element -> element.substring(label.length()))
        .toList();
  }

  private static boolean matches(Verification method, String secret, Proof proof, ByteBuffer body) {
    byte[] key = keyOf(method, secret);
    byte[] expected =
        proof
            .encoding()
            .map(encoding -> encode(hmac(key, proof.prefix(), body), encoding))
            .orElse(key);
    return proof.signatures().stream()
        .anyMatch(signature -> MessageDigest.isEqual(signature.getBytes(UTF_8), expected));
  }

  private static byte[] encode(byte[] signature, Encoding encoding) {
    return switch (encoding) {
      case HEX -> HexFormat.of().formatHex(signature).getBytes(UTF_8);
      case BASE64 -> Base64.getEncoder().encode(signature);
    };
  }

  /** Stripe's secrets also start with {@code whsec_}, but are used without decoding. */
  private static byte[] keyOf(Verification method, String secret) {
    return method == Verification.STANDARD_WEBHOOKS
        ? Base64.getDecoder().decode(secret.replaceFirst("^whsec_", ""))
        : secret.getBytes(UTF_8);
  }

  private static byte[] hmac(byte[] key, String prefix, ByteBuffer body) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key, ALGORITHM));
      mac.update(prefix.getBytes(UTF_8));
      mac.update(body.duplicate());
      return mac.doFinal();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("HMAC-SHA256 must be available on every Java platform", e);
    }
  }
}
