package io.ottla.service.webhook.incoming;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.webhook.incoming.RequestSummary.Rejection;
import io.ottla.state.metadata.IncomingWebhook;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the requests that this node has received for each incoming webhook. The counts are not
 * replicated, because a sender without the secret must not cause Raft entries. Thread-safe.
 */
public final class RequestStatistics {
  private static final Logger LOG = LoggerFactory.getLogger(RequestStatistics.class);
  private static final long LOG_INTERVAL_MS = 60_000;

  private final TopicResolver resolver;
  private final InstantSource clock;
  private final Map<UUID, Counters> byWebhookId = new ConcurrentHashMap<>();

  private record Counters(AtomicReference<RequestSummary> summary, AtomicLong loggedAtMs) {}

  @JsonTypeName("incoming_webhook_requests")
  private record SummaryQuery(List<UUID> webhookIds, int maxRejections)
      implements NodeQuery<Summaries> {}

  private record Summaries(Map<UUID, RequestSummary> byId) {}

  RequestStatistics(TopicResolver resolver, InstantSource clock) {
    this.resolver = resolver;
    this.clock = clock;
  }

  /** Registers the handler for queries from other nodes. */
  public void start() {
    resolver.peerQueries().registerHandler(SummaryQuery.class, this::summarize);
  }

  /** Counts a successful request. */
  public void recordSuccess(IncomingWebhook webhook, boolean hasNewEvents) {
    var request =
        new RequestSummary(
            hasNewEvents ? 1 : 0, hasNewEvents ? 0 : 1, 0, clock.millis(), List.of());
    countersOf(webhook).summary().accumulateAndGet(request, RequestSummary::plus);
  }

  /** Counts an error response. Logs at most one per webhook and minute. */
  public void recordRejection(IncomingWebhook webhook, int status, String code, String detail) {
    long nowMs = clock.millis();
    var rejection =
        new Rejection(
            nowMs, status, code, ServiceError.abbreviate(detail).replaceAll("\\p{Cntrl}", "?"));
    Counters counters = countersOf(webhook);
    RequestSummary total =
        counters
            .summary()
            .accumulateAndGet(
                new RequestSummary(0, 0, 1, 0, List.of(rejection)), RequestSummary::plus);
    long loggedAtMs = counters.loggedAtMs().get();
    if (Math.abs(nowMs - loggedAtMs) >= LOG_INTERVAL_MS
        && counters.loggedAtMs().compareAndSet(loggedAtMs, nowMs)) {
      LOG.warn(
          "incoming webhook rejected a request: name={} code={} totalRejected={} reason={}",
          webhook.name(),
          code,
          total.rejected(),
          rejection.detail());
    }
  }

  /** Before it adds counters, removes those of deleted webhooks, which bounds their number. */
  private Counters countersOf(IncomingWebhook webhook) {
    if (!byWebhookId.containsKey(webhook.id())) {
      Set<UUID> deleted = new HashSet<>(byWebhookId.keySet());
      for (ServingCluster cluster : resolver.clusters()) {
        cluster.view().incomingWebhooks().forEach(existing -> deleted.remove(existing.id()));
      }
      deleted.forEach(byWebhookId::remove);
    }
    return byWebhookId.computeIfAbsent(
        webhook.id(),
        _ -> new Counters(new AtomicReference<>(RequestSummary.EMPTY), new AtomicLong()));
  }

  /** Returns the requests that this node has received since it started. */
  public RequestSummary onThisNode(UUID webhookId) {
    Counters counters = byWebhookId.get(webhookId);
    return counters == null
        ? RequestSummary.EMPTY
        : Objects.requireNonNull(counters.summary().get());
  }

  /** Blocks for the summaries of all reachable nodes, and returns their sum for each id. */
  public Map<UUID, RequestSummary> onAllNodes(List<UUID> webhookIds, int maxRejections) {
    if (webhookIds.isEmpty()) {
      return Map.of();
    }
    var query = new SummaryQuery(webhookIds, maxRejections);
    Map<UUID, RequestSummary> totals = summarize(query).byId();
    for (Summaries remote : resolver.peerQueries().queryAll(query).values()) {
      remote.byId().forEach((id, summary) -> totals.merge(id, summary, RequestSummary::plus));
    }
    totals.replaceAll((_, summary) -> summary.limit(maxRejections));
    return totals;
  }

  private Summaries summarize(SummaryQuery query) {
    Map<UUID, RequestSummary> byId = new HashMap<>();
    query.webhookIds().forEach(id -> byId.put(id, onThisNode(id).limit(query.maxRejections())));
    return new Summaries(byId);
  }
}
