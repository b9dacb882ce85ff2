package io.ottla.demo;

import io.ottla.driver.EventSource;
import java.io.IOException;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Demonstrates resuming a server-sent events stream after a disconnect. Like a browser, the client
 * keeps only the last event id. Not thread-safe.
 */
final class StreamChapter {
  private static final int DISCONNECTS = 3;

  private final BalancedTopic topic;
  private final Report report;
  private final List<Delivery> deliveries = new ArrayList<>();
  private final Set<String> consumerIds = new HashSet<>();
  private String lastEventId = "";
  private int connections;

  StreamChapter(BalancedTopic topic, Report report) {
    this.topic = topic;
    this.report = report;
  }

  /**
   * Runs the chapter.
   *
   * @param offlineEvents events to publish while the client is disconnected
   */
  void run(List<Earthquake> offlineEvents) throws IOException, InterruptedException {
    report.chapter("A server-sent events stream disconnects and resumes");
    for (int disconnect = 1; disconnect <= DISCONNECTS; disconnect++) {
      readUpTo(disconnect * topic.published() / (DISCONNECTS + 1));
    }
    topic.publish(offlineEvents);
    readUpTo(topic.published());
    report.line(
        "%d events over %d connections, %d of them published while disconnected"
            .formatted(deliveries.size(), connections, offlineEvents.size()));
    report.check(
        consumerIds.size() == 1,
        "the last event id was enough to resume as the same consumer",
        consumerIds);
    List<String> offsetErrors = findOffsetErrors(deliveries);
    report.check(
        offsetErrors.isEmpty() && deliveries.size() == topic.published(),
        "every event was delivered once, in order within its partition",
        offsetErrors);
  }

  /**
   * Reads until {@code totalEvents} have been received across all connections, and disconnects.
   * Reconnects if the stream fails before that, as it may during an election.
   */
  private void readUpTo(int totalEvents) throws IOException, InterruptedException {
    Wait wait = new Wait();
    while (deliveries.size() < totalEvents) {
      try {
        readStream(totalEvents);
      } catch (IOException e) {
        if (e instanceof ConnectException || !wait.backOff()) {
          throw e;
        }
        report.line("reconnecting: " + e.getMessage());
      }
    }
  }

  private void readStream(int totalEvents) throws IOException {
    Target target = topic.target();
    try (EventSource source =
        EventSource.open(target.api().url(), target.path("/events"), lastEventId)) {
      connections++;
      while (deliveries.size() < totalEvents) {
        EventSource.Event event =
            source
                .readEvent(Wait.TIMEOUT)
                .orElseThrow(() -> new IOException("the stream ended unexpectedly"));
        if (event.type().equals("problem")) {
          throw new IOException("the stream failed: " + event.data());
        }
        deliveries.add(Delivery.of(event.json()));
        consumerIds.add(source.header("Ottla-Consumer-Id").orElse("none"));
        lastEventId = source.lastId();
      }
    }
  }

  /** Returns a description of each skipped or repeated offset. */
  private static List<String> findOffsetErrors(List<Delivery> deliveries) {
    List<String> offsetErrors = new ArrayList<>();
    Map<Integer, Long> nextOffsets = new HashMap<>();
    for (Delivery delivery : deliveries) {
      long expected = nextOffsets.getOrDefault(delivery.partition(), 0L);
      if (delivery.offset() != expected) {
        offsetErrors.add(
            "partition "
                + delivery.partition()
                + ": got offset "
                + delivery.offset()
                + ", expected "
                + expected);
      }
      nextOffsets.put(delivery.partition(), delivery.offset() + 1);
    }
    return offsetErrors;
  }
}
