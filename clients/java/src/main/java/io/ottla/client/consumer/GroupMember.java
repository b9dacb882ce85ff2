package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Retries;
import io.ottla.client.wire.Transactions;
import io.ottla.client.wire.Transport;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The client side of the HTTP consumer group protocol, for one member. Each poll carries the cursor
 * of the previous response. Not thread-safe, except for {@link #heartbeat} and {@link #commitOnce}.
 */
final class GroupMember {
  private static final System.Logger LOG = System.getLogger(OttlaConsumer.class.getName());

  private final ConsumerConfig config;
  private final RequestThread requestThread;
  private final long consumerId;
  private final GroupSession session;
  private @Nullable String cursor;

  private GroupMember(ConsumerConfig config, RequestThread requestThread, long consumerId) {
    this.config = config;
    this.requestThread = requestThread;
    this.consumerId = consumerId;
    this.session = new GroupSession(config.sessionTimeout);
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
    long consumerId =
        requestThread.call(
            transport ->
                transport.call(request, response -> Fields.of(response).number("consumer_id")));
    return new GroupMember(config, requestThread, consumerId);
  }

  GroupSession session() {
    return session;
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
            .maxWait(maxWait);
    GroupPage page = requestThread.call(transport -> poll(transport, request));
    cursor = page.cursor();
    return page;
  }

  /** Runs on the request thread, so that the session sees the responses in their order. */
  private GroupPage poll(Transport transport, Request request) {
    GroupSession.SendTime sentAt = session.now();
    GroupPage page = transport.call(request, PageParser::groupPage);
    session.onPoll(sentAt, page.membership());
    return page;
  }

  /** Makes the next poll start at the committed offsets. */
  void rewind() {
    cursor = null;
  }

  /** Sends one heartbeat. Must be called on the request thread. */
  void heartbeat(Transport transport) {
    GroupSession.SendTime sentAt = session.now();
    Request request = heartbeatRequest().timeout(config.sessionTimeout.dividedBy(3));
    session.onHeartbeat(sentAt, transport.call(request, Membership::ofHeartbeat));
  }

  /** Makes one attempt to commit the offsets. Must be called on the request thread. */
  void commitOnce(Transport transport, Map<TopicPartition, Long> offsets) {
    transport.call(
        newOffsetRequest().offsets(offsets).timeout(config.sessionTimeout.dividedBy(3)),
        GroupMember::parseCommit);
  }

  /** Sends a commit or a transaction with retries. Does nothing if the request is null. */
  void commit(@Nullable Request request, Duration timeout) {
    if (request != null) {
      callWithRetries(request, timeout, GroupMember::parseCommit);
    }
  }

  static Fields parseCommit(Response response) {
    return Fields.of(response).require("committed");
  }

  private <T> T callWithRetries(Request request, Duration timeout, Function<Response, T> parser) {
    return requestThread.call(
        transport ->
            transport.callWithRetries(
                request, timeout, message -> LOG.log(Level.WARNING, message), parser));
  }

  /**
   * Commits everything polled so far. Retries until the consumer is woken up or its close times
   * out.
   *
   * @return false if nothing was committed, because a partition has been reassigned
   */
  boolean commitCursorIfOwned() {
    return commitIfOwned(commitRequest());
  }

  /**
   * Commits those of the offsets whose partitions this member still owns, and that are ahead of the
   * committed ones. Retries like {@link #commitCursorIfOwned}.
   */
  void commitOwned(Map<TopicPartition, Long> offsets) {
    if (!offsets.isEmpty() && !commitIfOwned(commitRequest(committable(offsets)))) {
      LOG.log(Level.WARNING, "a partition was reassigned before its commit: offsets={0}", offsets);
    }
  }

  private boolean commitIfOwned(@Nullable Request request) {
    try {
      commit(request, Retries.NO_TIMEOUT);
      return true;
    } catch (OttlaException e) {
      if (!e.code().equals("not_assigned")) {
        throw e;
      }
      return false;
    }
  }

  private Map<TopicPartition, Long> committable(Map<TopicPartition, Long> offsets) {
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
    Set<TopicPartition> owned =
        callWithRetries(heartbeatRequest(), Retries.NO_TIMEOUT, Membership::ofHeartbeat).owned();
    Fields response =
        callWithRetries(
            Request.get("offset").query("consumer_id", consumerId),
            Retries.NO_TIMEOUT,
            offsets -> Fields.of(offsets).require("partitions"));
    return response.objects("partitions").stream()
        .filter(row -> owned.contains(row.partition()))
        .toList();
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

  private Request heartbeatRequest() {
    return Request.post("consumer", Long.toString(consumerId), "heartbeat");
  }

  /** Makes one attempt to leave the group. Without it, the session expires. */
  void leave() {
    Request request = Request.delete("consumer", Long.toString(consumerId));
    requestThread.call(transport -> transport.call(request, Response::requireNoContent));
  }
}
