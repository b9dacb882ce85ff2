package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The requests of a group's member. Each poll names the cursor of the last answer, so that the
 * server repeats an answer that was lost. One owner at a time.
 */
final class GroupMember {
  static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

  private final ConsumerConfig config;
  private final RequestThread server;
  private final long id;
  private @Nullable String cursor;
  private boolean hasPolled;

  /** The number of polls that may still arrive: this client, a proxy or a node gave them up. */
  private int givenUp;

  private GroupMember(ConsumerConfig config, RequestThread server, long id) {
    this.config = config;
    this.server = server;
    this.id = id;
  }

  static GroupMember join(ConsumerConfig config, List<String> topics, RequestThread server) {
    Request request =
        Request.post("consumer")
            .field("topics", topics)
            .field("cluster", config.cluster)
            .field("group", config.group)
            .field("client_id", config.clientId)
            .field("from", config.autoOffsetReset)
            .field("session_timeout_ms", config.sessionTimeout.toMillis())
            .field("auto_commit", config.autoCommit);
    return new GroupMember(config, server, Fields.of(server.send(request)).number("consumer_id"));
  }

  /** Polls once. After a retriable failure, the next poll leaves out no record. */
  Page poll(Duration wait) {
    if (cursor == null && hasPolled) {
      rewind();
    }
    hasPolled = true;
    // The fields are in the body, since a cursor may be longer than a URL can be.
    Request request =
        Request.get("events")
            .field("consumer_id", id)
            .field("cursor", cursor)
            .field("wait_ms", wait.toMillis())
            .field("max_events", config.maxPollRecords)
            .field("auto_commit", config.autoCommit)
            .header("Accept", "application/json")
            .timeout(REQUEST_TIMEOUT.plus(wait));
    try {
      Page page = PageParser.parse(server.send(request));
      cursor = page.cursor();
      return page;
    } catch (OttlaException e) {
      if (e.code().equals("poll_superseded") && givenUp > 0) {
        givenUp--; // by a late request of our own, not by another program of this number
        throw retriable(e);
      }
      if (e.status() == 0 || e.status() >= 500) {
        givenUp++;
      }
      throw e;
    }
  }

  /**
   * Undoes a first poll whose answer was lost. Each partition began at its commit: the server
   * commits the offset at which a partition begins, unless it is the earliest.
   */
  private void rewind() {
    Map<TopicPartition, Long> starts = new HashMap<>();
    for (Fields row : progress()) {
      if (row.optionalNumber("position") != null) {
        starts.put(row.partition(), committed(row));
      }
    }
    try {
      if (!starts.isEmpty()) {
        server.send(Request.post("consumer", Long.toString(id), "seek").offsets(starts));
      }
    } catch (OttlaException e) {
      throw e.code().equals("not_assigned") ? retriable(e) : e; // a partition has just moved
    }
  }

  /**
   * Returns those offsets that are ahead of the commits of partitions that the member still owns.
   */
  Map<TopicPartition, Long> committable(Map<TopicPartition, Long> offsets) {
    Map<TopicPartition, Long> ahead = new HashMap<>();
    for (Fields row : progress()) {
      if (offsets.getOrDefault(row.partition(), 0L) > committed(row)) {
        ahead.put(row.partition(), offsets.get(row.partition()));
      }
    }
    return ahead;
  }

  private List<Fields> progress() {
    // For a member that owns nothing, the server returns the offsets of the whole group.
    Set<TopicPartition> owned = owned(Fields.of(server.send(heartbeat())));
    Fields all = Fields.of(server.send(Request.get("offset").query("consumer_id", id)));
    return all.objects("partitions", row -> row).stream()
        .filter(row -> owned.contains(row.partition()))
        .toList();
  }

  private static long committed(Fields row) {
    return Objects.requireNonNullElse(row.optionalNumber("committed"), 0L);
  }

  static Set<TopicPartition> owned(Fields membership) {
    Set<TopicPartition> owned = new HashSet<>(membership.objects("assignment", Fields::partition));
    owned.addAll(membership.objects("revoking", Fields::partition));
    return Set.copyOf(owned);
  }

  private static OttlaException retriable(OttlaException e) {
    return OttlaException.noAnswer(e.code(), e.getMessage(), e);
  }

  /** Returns the commit of all answers so far; null if there was none. */
  @Nullable Request commit() {
    return cursor == null ? null : commitRequest().field("cursor", cursor);
  }

  /** Returns the commit of exactly these offsets; null if there are none. */
  @Nullable Request commit(Map<TopicPartition, Long> offsets) {
    return offsets.isEmpty() ? null : commitRequest().offsets(offsets);
  }

  private Request commitRequest() {
    return Request.post("offset").field("consumer_id", id);
  }

  /** Returns a heartbeat. Any thread may call this method. */
  Request heartbeat() {
    return Request.post("consumer", Long.toString(id), "heartbeat");
  }

  Request leave() {
    return Request.delete("consumer", Long.toString(id));
  }
}
