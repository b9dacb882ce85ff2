package io.ottla.client.consumer;

import io.ottla.client.TopicPartition;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transactions;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The client side of the HTTP consumer group protocol, for one member. Each poll carries the cursor
 * of the previous response. Not thread-safe.
 */
final class GroupMember {
  static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

  private final ConsumerConfig config;
  private final RequestThread requestThread;
  private final long consumerId;
  private @Nullable String cursor;

  private GroupMember(ConsumerConfig config, RequestThread requestThread, long consumerId) {
    this.config = config;
    this.requestThread = requestThread;
    this.consumerId = consumerId;
  }

  static GroupMember join(ConsumerConfig config, List<String> topics, RequestThread requestThread) {
    Request request =
        Request.post("consumer")
            .field("topics", topics)
            .field("cluster", config.cluster)
            .field("group", config.group)
            .field("client_id", config.clientId)
            .field("filter", config.filter)
            .field("from", config.autoOffsetReset)
            .field("session_timeout_ms", config.sessionTimeout.toMillis())
            .field("auto_commit", config.autoCommit);
    return new GroupMember(
        config, requestThread, Fields.of(requestThread.send(request)).number("consumer_id"));
  }

  /** Polls once. Polling again after a retriable failure does not skip records. */
  GroupPage poll(Duration maxWait) {
    // Send the parameters in the body, because a cursor may exceed the URL length limit.
    Request request =
        Request.get("events")
            .field("consumer_id", consumerId)
            .field("cursor", cursor)
            .field("wait_ms", maxWait.toMillis())
            .field("max_events", config.maxPollRecords)
            .field("raw", config.raw ? true : null)
            .field("auto_commit", config.autoCommit)
            .header("Accept", "application/json")
            .timeout(REQUEST_TIMEOUT.plus(maxWait));
    GroupPage page = PageParser.groupPage(requestThread.send(request));
    cursor = page.cursor();
    return page;
  }

  /**
   * Returns the offsets that belong to partitions this member still owns and are ahead of their
   * committed offsets.
   */
  Map<TopicPartition, Long> committable(Map<TopicPartition, Long> offsets) {
    Map<TopicPartition, Long> ahead = new HashMap<>();
    for (Fields row : fetchOwnedOffsets()) {
      if (offsets.getOrDefault(row.partition(), 0L) > row.count("committed")) {
        ahead.put(row.partition(), offsets.get(row.partition()));
      }
    }
    return ahead;
  }

  private List<Fields> fetchOwnedOffsets() {
    // If the member owns no partitions, the server returns the offsets of the entire group.
    Set<TopicPartition> owned = ownedPartitions(Fields.of(requestThread.send(heartbeatRequest())));
    Fields response =
        Fields.of(requestThread.send(Request.get("offset").query("consumer_id", consumerId)));
    return response.objects("partitions").stream()
        .filter(row -> owned.contains(row.partition()))
        .toList();
  }

  static Set<TopicPartition> ownedPartitions(Fields membership) {
    Set<TopicPartition> owned = new HashSet<>(membership.objects("assignment", Fields::partition));
    owned.addAll(membership.objects("revoking", Fields::partition));
    return Set.copyOf(owned);
  }

  /**
   * Returns a request that commits everything polled so far, or null before the first poll
   * response.
   */
  @Nullable Request commitRequest() {
    return cursor == null ? null : newOffsetRequest().field("cursor", cursor);
  }

  /** Returns a request that commits the given offsets, or null if the map is empty. */
  @Nullable Request commitRequest(Map<TopicPartition, Long> offsets) {
    return offsets.isEmpty() ? null : newOffsetRequest().offsets(offsets);
  }

  /**
   * Returns a request that appends records and commits everything polled so far, or null before the
   * first poll response.
   */
  @Nullable Request transactionRequest(List<ProducerRecord> records) {
    if (cursor == null) {
      return null;
    }
    return Transactions.request(
        config.cluster,
        Map.of("consumer_id", consumerId, "cursor", cursor),
        records.stream().map(ProducerRecord::toJson).toList());
  }

  private Request newOffsetRequest() {
    return Request.post("offset").field("consumer_id", consumerId);
  }

  /** Returns a heartbeat request. May be called from any thread. */
  Request heartbeatRequest() {
    return Request.post("consumer", Long.toString(consumerId), "heartbeat");
  }

  Request leaveRequest() {
    return Request.delete("consumer", Long.toString(consumerId));
  }
}
