package io.ottla.torture.combined;

import io.ottla.driver.Api;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * Reads the jobs with a filter, and checks each result against an unfiltered read of the same
 * offsets. One step is the lifetime of one reader, which is either a consumer or a read of all
 * partitions.
 */
final class FilteredReader implements Client {
  private static final String EVENTS = "/events?topic=" + Event.JOBS;
  private static final String SUFFIX = "7";

  /** The equality makes the server use its index for wakeups. */
  private static final String FILTER =
      "topic == '%s' && value.endsWith('%s')".formatted(Event.JOBS, SUFFIX);

  private static final Duration THINK_TIME = Duration.ofSeconds(1);
  private static final int POLLS_PER_READER = 30;

  private final ClientContext context;

  /** The offset after the last match in each partition. */
  private final Map<Integer, Long> nextOffsets = new HashMap<>();

  FilteredReader(ClientContext context) {
    this.context = context;
  }

  @Override
  public void step() throws IOException, InterruptedException {
    context.think(THINK_TIME);
    nextOffsets.clear();
    String filter = "&filter=" + Api.urlEncode(FILTER);
    if (context.chance(2)) {
      String path = EVENTS + "&partition=all" + filter;
      follow(path, context.http.get(path + "&from=latest").expect(200));
    } else {
      JsonNode first =
          context
              .http
              .get(EVENTS + "&from=latest&auto_commit=false&session_timeout_ms=3600000" + filter)
              .expect(200);
      long consumerId = first.required("consumer_id").asLong();
      // Without the filter, which each new coordinator must find in the replicated state.
      follow("/events?consumer_id=" + consumerId, first);
      context.http.send(node -> node.delete("/consumer/" + consumerId));
    }
  }

  private void follow(String path, JsonNode first) throws IOException, InterruptedException {
    JsonNode page = first;
    for (int i = 0; i < POLLS_PER_READER; i++) {
      for (JsonNode event : page.required("events")) {
        check(event);
      }
      Api.Reply reply =
          context.http.get(path + "&wait_ms=1000&cursor=" + page.required("cursor").asString());
      if (reply.status() == 409) {
        return; // superseded by a poll that a paused node forwarded late
      }
      page = reply.expect(200);
    }
  }

  private void check(JsonNode event) throws IOException, InterruptedException {
    int partition = event.required("partition").asInt();
    long offset = event.required("offset").asLong();
    long from = nextOffsets.getOrDefault(partition, offset);
    if (!matches(event)) {
      throw new IllegalStateException(
          "a filtered read returned an event that does not match: " + event);
    }
    if (offset < from) {
      throw new IOException("a filtered read went back from offset " + from + " to " + offset);
    }
    nextOffsets.put(partition, offset + 1);
    Api.Reply unfiltered = context.http.get(EVENTS + "&partition=" + partition + "&offset=" + from);
    if (unfiltered.status() == 410) {
      return; // the events have been deleted since
    }
    for (JsonNode skipped : unfiltered.expect(200).required("events")) {
      if (skipped.required("offset").asLong() < offset && matches(skipped)) {
        throw new IOException("a filtered read skipped a match: " + skipped);
      }
    }
  }

  private static boolean matches(JsonNode event) {
    return event.required("value").asString().endsWith(SUFFIX);
  }
}
