package io.ottla.client.consumer;

import io.ottla.client.ServerAddress;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads a partition from any offset or time, for which the server keeps no state. Tools that need
 * the JSON of events can also poll a group with it; services use {@link OttlaConsumer}. Every call
 * is one request; a failed request is not repeated. An answer without events that no leader has
 * given counts as the failure {@code no_leader}, which may pass. Thread-safe.
 */
public final class OttlaReader implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Transport transport;

  /**
   * Creates a reader of a server. Sends nothing before the first call.
   *
   * @param server the server's URL with credentials for it
   */
  public OttlaReader(ServerAddress server) {
    this.transport = new Transport(server);
  }

  /**
   * Reads a partition from an offset on, without a consumer.
   *
   * @param request the topic and the limits of the answer
   * @param partition the partition's number
   * @param offset the offset of the first event that is wanted
   * @return the events, with the offset from which to continue
   */
  public Page read(ReadRequest request, int partition, long offset) {
    return fetch(request, events(request).query("partition", partition).query("offset", offset));
  }

  /**
   * Reads a partition from a time on, without a consumer.
   *
   * @param request the topic and the limits of the answer
   * @param partition the partition's number
   * @param from the start: {@code earliest}, {@code latest}, milliseconds since 1970 or an ISO time
   * @return the events, with the offset from which to continue
   */
  public Page read(ReadRequest request, int partition, String from) {
    return fetch(request, events(request).query("partition", partition).query("from", from));
  }

  /**
   * Joins a group and polls. Nothing is committed automatically.
   *
   * @param request the topic and the limits of the answer
   * @param group the group's name
   * @param from the start of a group without a commit: {@code earliest}, {@code latest},
   *     milliseconds since 1970 or an ISO time
   * @return the events, with the number and the cursor of the new member
   */
  public Page join(ReadRequest request, String group, String from) {
    return fetch(
        request,
        events(request).query("group", group).query("from", from).query("auto_commit", false));
  }

  /**
   * Polls as a member of a group.
   *
   * @param request the topic and the limits of the answer
   * @param last the last events that this member was given; the same argument again returns the
   *     same events again
   * @return the events, with the cursor from which to continue
   */
  public Page poll(ReadRequest request, Page last) {
    return fetch(
        request,
        events(request)
            .query("consumer_id", last.consumerId())
            .query("cursor", last.cursor())
            .query("auto_commit", false));
  }

  /**
   * Reads dead letters of a queue. Their JSON has the members {@code delivery} and {@code reason}.
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param queue the queue's name
   * @param cursor the cursor of the page before; null for the first page
   * @return up to 100 events; none behind the last page
   */
  public Page readDead(@Nullable String cluster, String queue, @Nullable String cursor) {
    Request request =
        Request.get("queue", queue, "dead").query("cluster", cluster).query("cursor", cursor);
    PageParser.Parsed read = PageParser.read(transport.send(request).orThrow());
    return new Page(read.events(), -1, -1, read.rest().optionalText("cursor"), Set.of());
  }

  /**
   * Leaves a group at once.
   *
   * @param consumerId the member's number
   */
  public void leave(long consumerId) {
    transport
        .send(Request.delete("consumer", Long.toString(consumerId)).timeout(TIMEOUT))
        .orThrow();
  }

  private static Request events(ReadRequest request) {
    return Request.get("events")
        .query("cluster", request.cluster())
        .query("topic", request.topic())
        .query("max_events", request.maxEvents())
        .query("max_bytes", request.maxBytes())
        .query("wait_ms", request.maxWait().toMillis())
        .header("Accept", "application/json");
  }

  private Page fetch(ReadRequest request, Request events) {
    return PageParser.parse(
        transport.send(events.timeout(TIMEOUT.plus(request.maxWait()))).orThrow());
  }

  @Override
  public void close() {
    transport.close();
  }
}
