package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Retries;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A low-level client that reads a partition or a topic from any offset or timestamp, without
 * server-side state. Tools that need the raw JSON of events can also use it to poll a group;
 * applications should use {@link OttlaConsumer}. Thread-safe.
 *
 * <p>Retriable failures are logged and retried until the call's deadline, to which a read adds its
 * {@code maxWait}. An interrupt ends a call. An empty response that did not come from the partition
 * leader counts as the retriable error {@code no_leader}.
 *
 * <p>If events were deleted before they were read, a read of one partition fails with {@code
 * offset_out_of_range}. Other reads continue, log a warning, and list them in the page.
 */
@Experimental
public final class OttlaReader implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(OttlaReader.class.getName());

  /** Longer cursors are sent in the body, because they may exceed the URL length limit. */
  private static final int MAX_QUERY_CURSOR_LENGTH = 2_000;

  private final Transport transport;
  private final Duration timeout;
  private final Consumer<String> warnings;

  /**
   * Creates a reader whose calls have a deadline of two minutes. Does not connect until the first
   * call.
   *
   * @param server the server address and credentials
   */
  public OttlaReader(ServerAddress server) {
    this(server, Retries.DEFAULT_TIMEOUT);
  }

  /**
   * Creates a reader. Does not connect until the first call.
   *
   * @param server the server address and credentials
   * @param timeout the deadline of each call; zero for a single attempt of up to 30 s
   * @throws IllegalArgumentException if the timeout is negative
   */
  public OttlaReader(ServerAddress server, Duration timeout) {
    this(server, timeout, message -> LOG.log(System.Logger.Level.WARNING, message));
  }

  /**
   * Creates a reader that does not log. Does not connect until the first call.
   *
   * @param server the server address and credentials
   * @param timeout the deadline of each call; zero for a single attempt of up to 30 s
   * @param warnings receives the warnings about retries and deleted events, in the calling thread
   * @throws IllegalArgumentException if the timeout is negative
   */
  public OttlaReader(ServerAddress server, Duration timeout, Consumer<String> warnings) {
    if (timeout.isNegative()) {
      throw new IllegalArgumentException("timeout is out of range: " + timeout);
    }
    this.transport = new Transport(server);
    this.timeout = timeout;
    this.warnings = warnings;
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
    return call(
        eventsRequest(request).query("partition", partition).query("offset", offset),
        PageParser::partitionPage);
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
    return call(
        withFrom(eventsRequest(request).query("partition", partition), request, from),
        PageParser::partitionPage);
  }

  /**
   * Continues a read of a partition. Unlike a read from an offset, it detects that a rewind has
   * replaced events.
   *
   * @param request the topic and fetch limits
   * @param partition the partition number
   * @param cursor the cursor of a page of this partition, which may be stored
   * @return the events and the cursor for the next read
   * @throws OttlaException with code {@code offset_beyond_end} if events before the cursor were
   *     lost. New events start at its attribute {@code end_offset}
   */
  public PartitionPage readAfter(ReadRequest request, int partition, String cursor) {
    return call(
        eventsRequest(request).query("partition", partition).query("cursor", cursor),
        PageParser::partitionPage);
  }

  /**
   * Reads all partitions of a topic, or the events of {@linkplain ReadRequest#withKey(byte[]) one
   * key}, without a consumer group. A {@code read} grant is sufficient.
   *
   * @param request the topic and fetch limits
   * @param from where to start without a cursor: {@code earliest}, {@code latest}, epoch
   *     milliseconds or an ISO 8601 time
   * @param cursor the cursor of a page or of a {@linkplain ConsumerRecord#cursor record}, which may
   *     be stored; null for the first page
   * @return the events and the cursor for the next read
   */
  public TopicPage readTopic(ReadRequest request, String from, @Nullable String cursor) {
    Request read = withFrom(eventsRequest(request).query("partition", "all"), request, from);
    TopicPage page = call(withCursor(read.query("cursors", true), cursor), PageParser::topicPage);
    warnOf(page.skipped());
    return page;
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
            .query("from", "latest");
    Fields fields =
        call(request, response -> PageParser.read(response).otherFields().require("end_offset"));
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
    Request join = withFrom(eventsRequest(request).query("group", group), request, from);
    return pollGroup(join);
  }

  /**
   * Polls as a member of a group.
   *
   * @param request the topic and fetch limits
   * @param consumerId the member's consumer id
   * @param cursor the cursor of the member's previous page; passing it again replays the same
   *     events. Null starts at the committed offsets
   * @return the events and the cursor for the next poll
   */
  public GroupPage poll(ReadRequest request, long consumerId, @Nullable String cursor) {
    Request poll = eventsRequest(request).query("consumer_id", consumerId);
    return pollGroup(withCursor(poll, cursor));
  }

  private GroupPage pollGroup(Request poll) {
    GroupPage page = call(poll.query("auto_commit", false), PageParser::groupPage);
    warnOf(page.skipped());
    return page;
  }

  private void warnOf(List<SkippedRange> skipped) {
    skipped.forEach(range -> warnings.accept(range.message()));
  }

  /**
   * Keeps a member's session alive between polls.
   *
   * @param consumerId the member's consumer id
   * @return its current partitions
   */
  public Membership heartbeat(long consumerId) {
    return call(
        Request.post("consumer", Long.toString(consumerId), "heartbeat"), Membership::ofHeartbeat);
  }

  private static Request withFrom(Request read, ReadRequest request, String from) {
    return request.since() == null ? read.query("from", from) : read;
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
    call(Request.delete("consumer", Long.toString(consumerId)), Response::requireNoContent);
  }

  private static Request eventsRequest(ReadRequest request) {
    return Request.get("events")
        .query("cluster", request.cluster())
        .query("topic", request.topic())
        .query("filter", request.filter())
        .query("key", request.key())
        .query("key_base64", request.keyBase64())
        .query("order", request.newestFirst() ? "newest" : null)
        .query("raw", request.raw() ? true : null)
        .query("max_events", request.maxEvents())
        .query("max_bytes", request.maxBytes())
        .query("wait_ms", request.maxWait().toMillis())
        .query("from", request.since() == null ? null : request.since().toEpochMilli())
        .query("until", request.until() == null ? null : request.until().toEpochMilli())
        .header("Accept", request.json() ? "application/json" : PageParser.ACCEPT)
        .maxWait(request.maxWait());
  }

  private <T> T call(Request request, Function<Response, T> parser) {
    return timeout.isZero()
        ? transport.call(request, parser)
        : transport.callWithRetries(request, timeout, false, warnings, parser);
  }

  @Override
  public void close() {
    transport.close();
  }
}
