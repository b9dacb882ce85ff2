package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A low-level client that reads a partition or a topic from any offset or timestamp, without
 * server-side state. Tools that need the raw JSON of events can also use it to poll a group;
 * applications should use {@link OttlaConsumer}. Thread-safe.
 *
 * <p>Each call sends one request and does not retry. An empty response that did not come from the
 * partition leader fails with the retriable error {@code no_leader}.
 */
@Experimental
public final class OttlaReader implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Longer cursors are sent in the body, because they may exceed the URL length limit. */
  private static final int MAX_QUERY_CURSOR_LENGTH = 2_000;

  private final Transport transport;

  /**
   * Creates a reader. Does not connect until the first call.
   *
   * @param server the server address and credentials
   */
  public OttlaReader(ServerAddress server) {
    this.transport = new Transport(server);
  }

  /**
   * Reads a partition starting at an offset, without a consumer group.
   *
   * @param request the topic and fetch limits
   * @param partition the partition number
   * @param offset the offset of the first event to return
   * @return the events and the next offset to read
   */
  public PartitionPage read(ReadRequest request, int partition, long offset) {
    return PageParser.partitionPage(
        fetch(
            request, eventsRequest(request).query("partition", partition).query("offset", offset)));
  }

  /**
   * Reads a partition starting at a timestamp or named position, without a consumer group.
   *
   * @param request the topic and fetch limits
   * @param partition the partition number
   * @param from {@code earliest}, {@code latest}, epoch milliseconds or an ISO 8601 time
   * @return the events and the next offset to read
   */
  public PartitionPage read(ReadRequest request, int partition, String from) {
    return PageParser.partitionPage(
        fetch(request, eventsRequest(request).query("partition", partition).query("from", from)));
  }

  /**
   * Reads all partitions of a topic, without a consumer group. A {@code read} grant is sufficient.
   *
   * @param request the topic and fetch limits
   * @param from where to start without a cursor: {@code earliest}, {@code latest}, epoch
   *     milliseconds or an ISO 8601 time
   * @param cursor the cursor of the previous page, which may be stored; null for the first page
   * @return the events and the cursor for the next read
   */
  public TopicPage readTopic(ReadRequest request, String from, @Nullable String cursor) {
    Request read = eventsRequest(request).query("partition", "all").query("from", from);
    return PageParser.topicPage(fetch(request, withCursor(read, cursor)));
  }

  /**
   * Looks up the end of a partition. A {@code read} grant is sufficient.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param topic the topic name
   * @param partition the partition number
   * @return the offsets, which may come from a follower if there is no leader
   * @throws OttlaException for example with code {@code partition_out_of_range}
   */
  public PartitionEnd endOf(@Nullable String cluster, String topic, int partition) {
    Request request =
        eventsRequest(new ReadRequest(cluster, topic, 1, 1, Duration.ZERO))
            .query("partition", partition)
            .query("from", "latest")
            .timeout(TIMEOUT);
    Fields fields = PageParser.read(transport.send(request).orThrow()).otherFields();
    return new PartitionEnd(
        fields.number("end_offset"),
        fields.number("last_stable_offset"),
        !fields.has("from_leader") || fields.isTrue("from_leader"));
  }

  /**
   * Joins a group, with auto-commit disabled, and polls once.
   *
   * @param request the topic and fetch limits
   * @param group the group name
   * @param from where to start without a committed offset: {@code earliest}, {@code latest}, epoch
   *     milliseconds or an ISO 8601 time
   * @return the events, and the new member's consumer id and cursor
   */
  public GroupPage join(ReadRequest request, String group, String from) {
    return PageParser.groupPage(
        fetch(
            request,
            eventsRequest(request)
                .query("group", group)
                .query("from", from)
                .query("auto_commit", false)));
  }

  /**
   * Polls as a member of a group.
   *
   * @param request the topic and fetch limits
   * @param lastPage the previous page returned to this member; passing it again replays the same
   *     events
   * @return the events and the cursor for the next poll
   */
  public GroupPage poll(ReadRequest request, GroupPage lastPage) {
    Request poll = eventsRequest(request).query("consumer_id", lastPage.consumerId());
    return PageParser.groupPage(
        fetch(request, withCursor(poll, lastPage.cursor()).query("auto_commit", false)));
  }

  private static Request withCursor(Request request, @Nullable String cursor) {
    boolean fitsInUrl = cursor == null || cursor.length() <= MAX_QUERY_CURSOR_LENGTH;
    return fitsInUrl ? request.query("cursor", cursor) : request.field("cursor", cursor);
  }

  /**
   * Leaves the group immediately.
   *
   * @param consumerId the member's consumer id
   */
  public void leave(long consumerId) {
    transport
        .send(Request.delete("consumer", Long.toString(consumerId)).timeout(TIMEOUT))
        .orThrow();
  }

  private static Request eventsRequest(ReadRequest request) {
    return Request.get("events")
        .query("cluster", request.cluster())
        .query("topic", request.topic())
        .query("filter", request.filter())
        .query("raw", request.raw() ? true : null)
        .query("max_events", request.maxEvents())
        .query("max_bytes", request.maxBytes())
        .query("wait_ms", request.maxWait().toMillis())
        .header("Accept", "application/json");
  }

  private Response fetch(ReadRequest request, Request httpRequest) {
    return transport.send(httpRequest.timeout(TIMEOUT.plus(request.maxWait()))).orThrow();
  }

  @Override
  public void close() {
    transport.close();
  }
}
