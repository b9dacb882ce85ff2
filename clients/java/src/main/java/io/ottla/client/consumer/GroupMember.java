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
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The client side of the HTTP consumer group protocol, for one member. Each poll carries the cursor
 * of the previous response. Not thread-safe, except for {@link #heartbeat} and {@link
 * #commitPartOnce}.
 */
final class GroupMember {
  private static final System.Logger LOG = System.getLogger(OttlaConsumer.class.getName());
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

  private final ConsumerConfig config;
  private final RequestThread requestThread;
  private final long consumerId;
  private final GroupSession session;
  private volatile @Nullable String cursor;
  private @Nullable Request failureReport;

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
        requestThread.call(transport ->
            transport.call(request, response -> Fields.of(response).number("consumer_id")));
    return new GroupMember(config, requestThread, consumerId);
  }

  GroupSession session() {
    return session;
  }

  /** Returns the cursor of the last page, or null if the next poll has none. */
  @Nullable String cursor() {
    return cursor;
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
    page.skipped().forEach(range -> LOG.log(Level.WARNING, range.message()));
    return page;
  }

  /** Makes the next poll start at the committed offsets. */
  void rewind() {
    cursor = null;
  }

  /** Sends one heartbeat. Must be called on the request thread. */
  void heartbeat(Transport transport) {
    GroupSession.SendTime sentAt = session.now();
    Request request =
        Request.post("consumer", Long.toString(consumerId), "heartbeat")
            .timeout(config.sessionTimeout.dividedBy(3));
    session.onHeartbeat(sentAt, transport.call(request, Membership::ofHeartbeat));
  }

  /**
   * Makes one attempt to commit a part of the last page. Must be called on the request thread, so
   * that no poll replaces the page meanwhile.
   */
  void commitPartOnce(Transport transport, Map<TopicPartition, Long> offsets) {
    Request request = partRequest(cursor, offsets);
    if (request != null) {
      transport.call(request.timeout(config.sessionTimeout.dividedBy(3)), GroupMember::parseCommit);
    }
  }

  /** Sends a commit or a transaction with retries. Does nothing if the request is null. */
  void commit(@Nullable Request request, Duration timeout) {
    if (request != null) {
      requestThread.call(transport ->
          transport.callWithRetries(
              request,
              timeout,
              false,
              message -> LOG.log(Level.WARNING, message),
              GroupMember::parseCommit));
    }
  }

  static Fields parseCommit(Response response) {
    return Fields.of(response).require("committed");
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
   * Commits a part of what was polled up to a cursor, unless one of these partitions has since been
   * reassigned or its topic deleted. Retries like {@link #commitCursorIfOwned}.
   */
  void commitPart(@Nullable String pageCursor, Map<TopicPartition, Long> offsets) {
    commitIfOwned(partRequest(pageCursor, offsets));
  }

  private @Nullable Request partRequest(
      @Nullable String pageCursor, Map<TopicPartition, Long> offsets) {
    return pageCursor == null || offsets.isEmpty()
        ? null
        : newOffsetRequest().field("cursor", pageCursor).offsets(offsets);
  }

  /** Returns whether the server has deleted the member, or was rewound to before it joined. */
  static boolean isUnknownMember(OttlaException e) {
    return e.code().equals("consumer_not_found");
  }

  private boolean commitIfOwned(@Nullable Request request) {
    try {
      commit(request, Retries.NO_TIMEOUT);
      return true;
    } catch (OttlaException e) {
      if (!e.code().equals("not_assigned") && !isUnknownMember(e)) {
        throw e;
      }
      LOG.log(Level.WARNING, "commit failed, records may be redelivered: {0}", e.getMessage());
      return false;
    }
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

  /**
   * Records the failure of a record of the last page, for {@link #leave}. All earlier records must
   * have been handled, because the report commits them.
   */
  void recordFailure(ConsumerRecord record, Throwable failure) {
    failureReport =
        Request.post("consumer", Long.toString(consumerId), "failure")
            .field("topic", record.topic())
            .field("partition", record.partition())
            .field("offset", record.offset())
            .field("error", WorkerLoop.toReason(failure.toString()))
            .field("cursor", cursor)
            .timeout(REPORT_TIMEOUT);
  }

  private void reportFailure(Request report) {
    try {
      requestThread.call(transport -> transport.call(report, Response::requireNoContent));
    } catch (OttlaException e) {
      LOG.log(Level.WARNING, "failed to report the failure of a handler: {0}", e.getMessage());
    }
  }

  /**
   * Makes one attempt to report the recorded failure, and one to leave the group. Without that, the
   * session expires.
   */
  void leave() {
    if (failureReport != null) {
      reportFailure(failureReport);
    }
    Request request = Request.delete("consumer", Long.toString(consumerId));
    requestThread.call(transport -> transport.call(request, Response::requireNoContent));
  }
}
