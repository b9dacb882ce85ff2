package io.ottla.http.handler.webhook;

import io.ottla.http.codec.Fields;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.queue.QueueHealth;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.webhook.WebhookState;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueCounts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The conditions and backlogs of many webhooks, so that a client need not page through them. The
 * <em>condition</em> of a webhook is its {@link WebhookState}, or its {@link QueueHealth} while it
 * is sending or loses work. The status {@code throttled} becomes {@code limited}, since the state
 * of that name is a problem. Immutable once built.
 */
final class WebhookSummary {
  private static final List<String> CONDITIONS =
      Stream.concat(
              Stream.of(WebhookState.DOWN, WebhookState.THROTTLED).map(WebhookState::text),
              Stream.of(QueueHealth.values())
                  .filter(health -> health != QueueHealth.NO_WORKERS)
                  .map(WebhookSummary::conditionOf))
          .toList();

  private final Map<UUID, String> conditionsById = new HashMap<>();
  private final Map<String, Long> lagByTopic = new TreeMap<>();
  private long backlog;

  record SummaryJson(Map<String, Integer> conditions, long backlog, Map<String, Long> lagByTopic) {}

  private WebhookSummary() {}

  /** Returns the {@code condition} field, or empty if it is absent. */
  static Optional<String> parseCondition(Fields fields) {
    Optional<String> condition = fields.text("condition");
    if (condition.isPresent() && !CONDITIONS.contains(condition.get())) {
      throw fields.invalid("condition", "must be one of " + String.join(", ", CONDITIONS));
    }
    return condition;
  }

  /**
   * Queries the leaders of all partitions, in batches. Omits webhooks that are deleted meanwhile.
   *
   * @throws ServiceException if a partition has no leader
   */
  static WebhookSummary query(
      List<ServedQueue> webhooks, Function<ServedQueue, WebhookState> stateOf) {
    WebhookSummary summary = new WebhookSummary();
    for (ServedQueue webhook : ServedQueue.batched(webhooks)) {
      try {
        summary.add(webhook, stateOf.apply(webhook));
      } catch (ServiceException e) {
        if (webhook.refresh().isPresent()) {
          throw e;
        }
      }
    }
    return summary;
  }

  private void add(ServedQueue webhook, WebhookState state) {
    QueueCounts total = QueueCounts.NONE;
    for (Topic topic : webhook.topics()) {
      QueueCounts counts = webhook.forTopic(topic).awaitLeaders(ServedQueue::counts);
      lagByTopic.merge(webhook.cluster().name() + "/" + topic.name(), backlogOf(counts), Math::max);
      total = total.plus(counts);
    }
    conditionsById.put(webhook.queue().id(), conditionOf(QueueHealth.of(webhook, total), state));
    backlog += backlogOf(total);
  }

  static String conditionOf(QueueHealth health, WebhookState state) {
    return state == WebhookState.SENDING || health.isLoss() ? conditionOf(health) : state.text();
  }

  private static String conditionOf(QueueHealth health) {
    return health == QueueHealth.THROTTLED ? "limited" : health.publicName();
  }

  private static long backlogOf(QueueCounts counts) {
    return counts.ready()
        + counts.inFlight()
        + counts.retrying()
        + counts.blocked()
        + counts.scanOrNone().unscanned();
  }

  boolean hasCondition(ServedQueue webhook, String condition) {
    return condition.equals(conditionsById.get(webhook.queue().id()));
  }

  SummaryJson toJson() {
    Map<String, Integer> counts = new TreeMap<>();
    conditionsById.values().forEach(condition -> counts.merge(condition, 1, Integer::sum));
    return new SummaryJson(counts, backlog, lagByTopic);
  }
}
