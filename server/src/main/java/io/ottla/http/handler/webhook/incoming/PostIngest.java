package io.ottla.http.handler.webhook.incoming;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.problem.Problem;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.webhook.incoming.IncomingWebhooks;
import io.ottla.service.webhook.incoming.IncomingWebhooks.WebhookRef;
import io.ottla.service.webhook.incoming.SignatureVerifier;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.IncomingWebhook.Mapping;
import io.ottla.state.metadata.IncomingWebhook.Verification;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Handles {@code POST /ingest/{name}}: verifies a provider's request, and publishes it.
 * Thread-safe.
 *
 * <p>Invariants: the body is not parsed before it is verified, except to recognize a handshake that
 * needs no signature. A handshake is never stored. Any other request gets 200 only if every event
 * is committed, because providers treat any 2xx status as final.
 */
final class PostIngest implements RequestHandler {
  /** Shorter than the ten seconds for which GitHub waits. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  private final Services services;

  PostIngest(Services services) {
    this.services = services;
  }

  record IngestedJson(int stored, int repeatedCount) {}

  @Override
  public Reply handle(Request request) {
    IncomingWebhooks webhooks = services.incomingWebhooks();
    WebhookRef ref =
        webhooks.find(
            Permissions.ALL,
            Optional.ofNullable(request.query().get("cluster")),
            request.pathParameter(0));
    try {
      var provided = new ProviderRequest(request);
      Verification method = ref.webhook().verification();
      Optional<String> challenge = provided.header("webhook-challenge");
      if (method == Verification.STANDARD_WEBHOOKS && challenge.isPresent()) {
        String response = SignatureVerifier.respondTo(challenge.get(), ref.webhook());
        return Reply.noContent().withHeader("webhook-challenge-response", response);
      }
      if (method == Verification.SLACK && provided.isSlackCertificateCheck()) {
        return Reply.text("");
      }
      verify(ref.webhook(), provided);
      WebhookRef current = IncomingWebhooks.confirm(ref);
      if (!current.webhook().equals(ref.webhook())) {
        verify(current.webhook(), provided);
      }
      boolean isSlack = current.webhook().verification() == Verification.SLACK;
      Optional<String> echo = isSlack ? provided.slackChallenge() : Optional.empty();
      if (echo.isPresent()) {
        return Reply.text(echo.get());
      }
      IngestedJson result =
          publish(current, provided.toEvents(current.webhook()), request.memory().request());
      webhooks.statistics().recordSuccess(current.webhook(), result.stored() > 0);
      // Slack would show a body to the user of a command.
      return isSlack ? Reply.text("") : Reply.json(200, result);
    } catch (ServiceException e) {
      Problem problem = Problem.of(e.error());
      webhooks
          .statistics()
          .recordRejection(ref.webhook(), problem.status(), problem.code(), problem.detail());
      throw e;
    }
  }

  private void verify(IncomingWebhook webhook, ProviderRequest request) {
    long nowMs = services.incomingWebhooks().clock().millis();
    Optional<String> failure = SignatureVerifier.check(webhook, request.signedParts(), nowMs);
    if (failure.isPresent()) {
      throw new ServiceException(ErrorCode.INVALID_SIGNATURE, failure.get());
    }
  }

  private IngestedJson publish(WebhookRef ref, List<Event> events, MemoryReservation memory) {
    var request =
        new ProduceRequest(
            Optional.of(ref.cluster().name()),
            ref.webhook().topic(),
            events,
            TIMEOUT,
            Optional.empty());
    ServiceResult<ProduceResult> result =
        services
            .produceEvents(Permissions.ALL)
            .produceAll(request.withMemory(memory).keepingCancellations());
    if (result instanceof ServiceResult.Rejected<?>(ServiceError error)
        && error.code() == ErrorCode.ID_REUSED) {
      if (events.size() == 1 && usesStripeEventIds(ref.webhook())) {
        return new IngestedJson(0, 1);
      }
      // The detail omits the id, because principals that may not read events see rejections.
      String detail =
          "An event with the same id but a different key or value is already stored. Check"
              + " id_from.";
      throw new ServiceError(error.code(), detail, error.mayBeAppended(), error.attributes())
          .exception();
    }
    int repeated =
        (int)
            result.orThrow().events().stream()
                .filter(event ->
                    event instanceof EventResult.Committed committed && committed.repeated())
                .count();
    return new IngestedJson(events.size() - repeated, repeated);
  }

  /** Stripe's event ids are unique, but {@code pending_webhooks} can differ in a redelivery. */
  private static boolean usesStripeEventIds(IncomingWebhook webhook) {
    return webhook.verification() == Verification.STRIPE
        && webhook.mapping().idFrom().equals(Mapping.defaultFor(Verification.STRIPE).idFrom());
  }
}
