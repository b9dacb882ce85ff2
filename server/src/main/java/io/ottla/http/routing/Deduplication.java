package io.ottla.http.routing;

import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.result.ServiceException;
import java.util.List;
import java.util.Map;

/**
 * A mechanism by which a client prevents duplicates. Each {@link Route} declares the ones that it
 * supports. The others are rejected, because a client that sends one assumes that retries are safe.
 */
public enum Deduplication {
  IDEMPOTENCY_KEY(List.of("Idempotency-Key"), List.of()),

  /** The id of an event or of a take request. Idempotent routes may also select events by it. */
  ID(List.of(), List.of("id")),

  PRODUCER_SEQUENCE(
      List.of("Producer-Id", "Producer-Sequence"),
      List.of("producer_id", "producer_uuid", "sequence")),

  /** Plausible spellings of the other mechanisms, which no route supports. */
  MISSPELLED(List.of("X-Idempotency-Key", "Ottla-Id"), List.of("idempotency_key"));

  private static final List<Deduplication> ALL = List.of(values());

  @SuppressWarnings("ImmutableEnumChecker") // unmodifiable
  private final List<String> headerNames;

  @SuppressWarnings("ImmutableEnumChecker") // unmodifiable
  private final List<String> fieldNames;

  Deduplication(List<String> headerNames, List<String> fieldNames) {
    this.headerNames = headerNames;
    this.fieldNames = fieldNames;
  }

  /**
   * Rejects the headers and query parameters of the mechanisms that a route does not support.
   * Handlers reject unknown fields in the body.
   */
  public static void rejectUnsupported(
      Route route, RequestHeaders headers, Map<String, String> query) {
    if (route.handlers().containsKey(MediaType.ANY)) {
      return; // the headers are a third party's, and are not addressed to this API
    }
    for (Deduplication mechanism : ALL) {
      if (route.deduplication().contains(mechanism)) {
        continue;
      }
      for (String name : mechanism.headerNames) {
        if (headers.first(name).isPresent()) {
          throw unsupported(route, name);
        }
      }
      for (String name : mechanism.fieldNames) {
        if (query.containsKey(name)) {
          throw unsupported(route, name);
        }
      }
    }
  }

  private static ServiceException unsupported(Route route, String name) {
    String advice = "This route does not deduplicate requests.";
    if (route.deduplication().contains(IDEMPOTENCY_KEY)) {
      advice = "Use the Idempotency-Key header.";
    } else if (route.deduplication().contains(ID)) {
      advice = "Use the field \"id\".";
    }
    return ServiceException.invalid(name, "\"" + name + "\" is not supported here. " + advice);
  }
}
