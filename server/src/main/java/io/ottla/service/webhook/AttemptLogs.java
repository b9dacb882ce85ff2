package io.ottla.service.webhook;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.webhook.WebhookClient.DeliveryAttempt;
import io.ottla.service.webhook.WebhookClient.Exchange;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.webhook.AttemptQuery;
import io.ottla.state.webhook.AttemptQuery.AttemptPage;
import io.ottla.state.webhook.LoggedAttempt;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Writes and searches the replicated attempt logs of webhooks. All methods block. Stateless. */
public final class AttemptLogs {
  private AttemptLogs() {}

  static LoggedAttempt entryOf(
      Exchange exchange, long offset, int delivery, int checksum, String eventId) {
    DeliveryAttempt attempt = exchange.attempt();
    return new LoggedAttempt(
        ChronoUnit.NANOS.between(Instant.EPOCH, attempt.at()),
        offset,
        attempt.status(),
        Math.clamp(exchange.duration().toMillis(), 0, Integer.MAX_VALUE),
        delivery,
        checksum,
        eventId,
        attempt.status() == 0 ? attempt.detail() : exchange.response());
  }

  /**
   * Logs an attempt, if the feature level allows it, and applies acknowledgements in the same
   * journal entry. Both are idempotent, so an unknown outcome is retried for a few seconds.
   */
  static void append(QueuePartition partition, LoggedAttempt attempt, List<Ack> acks) {
    QueueKey key = partition.key();
    List<DataCommand> commands = new ArrayList<>();
    if (Webhooks.isUpgraded(partition.cluster())) {
      commands.add(
          new DataCommand.LogAttempt(key.topicId(), key.partition(), key.sourceId(), attempt));
    }
    commands.add(
        new DataCommand.OfQueue(key, new AckAndTake(partition.rules(), 0, 0, false, acks)));
    var _ =
        LeaderRetry.callAcrossCoordinators(
            partition.cluster(), () -> submit(partition, commands), () -> true);
  }

  private static ServiceResult<Done> submit(QueuePartition partition, List<DataCommand> commands) {
    return switch (partition.group().accumulator().submitAndAwait(commands)) {
      case CommandResult.Done _, CommandResult.QueueOutcome _ -> ServiceResult.ok(Done.DONE);
      default -> ServiceResult.rejected(partition.unavailable());
    };
  }

  /** Counts a webhook's logged attempts and finds the latest. There are none at feature level 1. */
  public static ServiceResult<AttemptPage> summarize(ServedQueue queue) {
    return Webhooks.isUpgraded(queue.cluster())
        ? search(queue, AttemptQuery.LATEST)
        : ServiceResult.ok(AttemptPage.EMPTY);
  }

  /**
   * Searches the logs of the given view's partitions. Fails at feature level 1, or if a partition
   * has no leader.
   */
  public static ServiceResult<AttemptPage> search(ServedQueue queue, AttemptQuery query) {
    if (!Webhooks.isUpgraded(queue.cluster())) {
      return ServiceResult.rejected(Webhooks.upgradeRequired("name", "the attempt log"));
    }
    return LeaderRetry.call(queue.cluster(), () -> queryLeaders(queue, query));
  }

  private static ServiceResult<AttemptPage> queryLeaders(ServedQueue queue, AttemptQuery query) {
    Map<Integer, List<QueueKey>> keysByGroup = new TreeMap<>();
    for (QueuePartition partition : queue.partitions()) {
      keysByGroup
          .computeIfAbsent(partition.group().number(), _ -> new ArrayList<>())
          .add(partition.key());
    }
    ServiceResult<AttemptPage> result = ServiceResult.ok(AttemptPage.EMPTY);
    for (Map.Entry<Integer, List<QueueKey>> keys : keysByGroup.entrySet()) {
      DataGroup group = queue.cluster().dataGroup(keys.getKey());
      var request = new LeaderQuery.WebhookAttempts(keys.getValue(), query);
      result = result.then(page -> group.queryLeader(request).map(next -> query.merge(page, next)));
    }
    return result;
  }
}
