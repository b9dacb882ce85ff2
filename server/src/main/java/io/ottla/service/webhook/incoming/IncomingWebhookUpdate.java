package io.ottla.service.webhook.incoming;

import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.IncomingWebhook.Encoding;
import io.ottla.state.metadata.IncomingWebhook.Mapping;
import io.ottla.state.metadata.IncomingWebhook.Secrets;
import io.ottla.state.metadata.IncomingWebhook.SignatureFormat;
import io.ottla.state.metadata.IncomingWebhook.Verification;
import io.ottla.state.metadata.Names;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * The settings that a request or a manifest declares for an incoming webhook. An empty component
 * keeps its present or default value. Immutable.
 *
 * @param previousSecretTtlMs how much longer the previous secret is valid; 0 revokes it
 * @param mapping applies the declared settings to the present or default mapping
 */
public record IncomingWebhookUpdate(
    Optional<String> topic,
    Optional<Verification> verification,
    Optional<String> signatureHeader,
    Optional<Encoding> signatureEncoding,
    Optional<String> secret,
    OptionalInt previousSecretTtlMs,
    OptionalInt toleranceMs,
    UnaryOperator<Mapping> mapping) {

  /** The tolerance of the libraries of Stripe and Standard Webhooks. */
  private static final int DEFAULT_TOLERANCE_MS = 300_000;

  private static final int DEFAULT_PREVIOUS_SECRET_TTL_MS = 86_400_000;

  /** Returns a new webhook with these settings. Fails for the first invalid one. */
  IncomingWebhook create(String name, long nowMs) {
    if (!Names.isTopicName(name)) {
      throw invalid("name", "must match " + Names.TOPIC_REGEX);
    }
    String required = "is required to create incoming webhook " + name;
    if (topic.isEmpty()) {
      throw invalid("topic", required);
    }
    if (verification.isEmpty()) {
      throw invalid("verification", required);
    }
    if (secret.isEmpty()) {
      throw invalid("secret", required);
    }
    if (verification.get() == Verification.HMAC && signatureHeader.isEmpty()) {
      throw invalid("signature_header", "is required with the verification hmac");
    }
    var defaults =
        new IncomingWebhook(
            UUID.randomUUID(),
            name,
            topic.get(),
            verification.get(),
            signatureHeader.map(header -> new SignatureFormat(header, Encoding.HEX)),
            Secrets.of(secret.get()),
            DEFAULT_TOLERANCE_MS,
            Mapping.defaultFor(verification.get()),
            /* isBodyHashChosen= */ false);
    return applyTo(defaults, nowMs);
  }

  /**
   * Returns the webhook with these settings. Fails for the first invalid one, but never quotes a
   * secret.
   */
  IncomingWebhook applyTo(IncomingWebhook webhook, long nowMs) {
    Verification method = webhook.verification();
    if (verification.orElse(method) != method) {
      throw invalid("verification", "cannot be changed; it is " + method.text());
    }
    if (toleranceMs.isPresent() && !method.signsTimestamp()) {
      throw invalid(
          "tolerance_ms", "does not apply, because " + method.text() + " has no signed timestamp");
    }
    if (method != Verification.HMAC
        && (signatureHeader.isPresent() || signatureEncoding.isPresent())) {
      throw invalid(
          signatureHeader.isPresent() ? "signature_header" : "signature_encoding",
          "applies only to the verification hmac");
    }
    Optional<String> violation =
        secret.flatMap(text -> SignatureVerifier.checkSecret(method, text));
    if (violation.isPresent()) {
      throw invalid("secret", violation.get());
    }
    Secrets secrets = rotate(webhook.secrets(), nowMs);
    Mapping newMapping = mapping.apply(webhook.mapping());
    return new IncomingWebhook(
        webhook.id(),
        webhook.name(),
        topic.orElse(webhook.topic()),
        method,
        webhook.signature().map(this::applyTo),
        secrets,
        toleranceMs.orElse(webhook.toleranceMs()),
        newMapping,
        IncomingWebhook.isFormerDefault(method, newMapping));
  }

  private SignatureFormat applyTo(SignatureFormat format) {
    return new SignatureFormat(
        signatureHeader.orElse(format.header()), signatureEncoding.orElse(format.encoding()));
  }

  /** Invariants: a repeated rotation keeps both secrets, and an expired secret stays invalid. */
  private Secrets rotate(Secrets secrets, long nowMs) {
    String current = secret.orElse(secrets.current());
    boolean isNew = !current.equals(secrets.current());
    if (!isNew && previousSecretTtlMs.isEmpty()) {
      return secrets;
    }
    int ttlMs = previousSecretTtlMs.orElse(DEFAULT_PREVIOUS_SECRET_TTL_MS);
    if (ttlMs == 0) {
      return Secrets.of(current);
    }
    Optional<String> previous = isNew ? Optional.of(secrets.current()) : secrets.previousAt(nowMs);
    if (previous.isEmpty()) {
      throw invalid(
          "previous_secret_ttl_ms", "does not apply, because no previous secret is valid");
    }
    return new Secrets(current, previous, nowMs + ttlMs);
  }

  private static ServiceException invalid(String field, String rule) {
    return ServiceException.invalid(field, "\"" + field + "\" " + rule);
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "IncomingWebhookUpdate";
  }
}
