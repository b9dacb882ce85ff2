package io.ottla.service.webhook;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.Webhook;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The settings of a {@link Webhook} that a request or a manifest gives. An empty component keeps
 * its present value. Check an update with {@link Webhooks#validate} before storing its result.
 * Immutable.
 *
 * @param caCertificate an empty string removes the certificates
 */
public record WebhookUpdate(
    Optional<String> url,
    Optional<String> secret,
    Optional<Map<String, String>> headers,
    Optional<List<String>> forwardHeaders,
    Optional<String> caCertificate,
    Optional<Boolean> restricted) {

  /** Returns a copy that also sets a newly generated secret. */
  public WebhookUpdate withGeneratedSecret() {
    return new WebhookUpdate(
        url,
        Optional.of(SigningSecrets.generate()),
        headers,
        forwardHeaders,
        caCertificate,
        restricted);
  }

  /**
   * Returns this update as a principal may make it. Unless that is an operator, choosing where or
   * how requests are sent restricts the webhook, and lifting the restriction is {@code FORBIDDEN}.
   */
  public WebhookUpdate madeBy(Permissions permissions) {
    if (permissions.allows(Action.OPERATE) || !affectsRequests()) {
      return this;
    }
    if (!restricted.orElse(true)) {
      throw ServiceError.of(
              ErrorCode.FORBIDDEN, "an unrestricted webhook requires the operator role")
          .inField("restricted")
          .exception();
    }
    return restrictedByDefault(true);
  }

  /** Returns a copy that sets {@code restricted}, unless this update does. */
  WebhookUpdate restrictedByDefault(boolean isRestricted) {
    Optional<Boolean> value = Optional.of(restricted.orElse(isRestricted));
    return new WebhookUpdate(url, secret, headers, forwardHeaders, caCertificate, value);
  }

  /** Returns whether any setting other than the secret is given. */
  boolean affectsRequests() {
    return url.isPresent()
        || headers.isPresent()
        || forwardHeaders.isPresent()
        || caCertificate.isPresent()
        || restricted.isPresent();
  }

  /** Checks the syntax of all settings except the URL. */
  void validateSyntax() {
    secret.ifPresent(SigningSecrets::validate);
    headers.ifPresent(RequestHeaders::validate);
    forwardHeaders.ifPresent(names -> RequestHeaders.validateNames("forward_headers", names));
    caCertificate.filter(pem -> !pem.isEmpty()).ifPresent(PrivateAuthorities::validate);
  }

  /**
   * Returns the updated webhook.
   *
   * @param existing empty to create a webhook, which requires a URL. By default, it is restricted
   *     and gets a random secret
   */
  public Webhook applyTo(Optional<Webhook> existing) {
    long nowMs = System.currentTimeMillis();
    Webhook current =
        existing.orElseGet(() ->
            new Webhook(
                url.orElseThrow(), List.of(secret.orElseGet(SigningSecrets::generate)), nowMs));
    Webhook updated =
        new Webhook(
            url.orElse(current.url()),
            current.secrets(),
            current.rotatedAtMs(),
            headers.orElse(current.headers()),
            forwardHeaders.orElse(current.forwardHeaders()),
            caCertificate.or(current::caCertificate).filter(pem -> !pem.isEmpty()),
            restricted.orElse(existing.isEmpty() || current.restricted()));
    return secret.map(value -> SigningSecrets.rotate(updated, value, nowMs)).orElse(updated);
  }

  /** Omits all fields, because they are confidential. */
  @Override
  public String toString() {
    return "WebhookUpdate";
  }
}
