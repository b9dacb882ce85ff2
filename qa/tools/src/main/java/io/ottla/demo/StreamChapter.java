package io.ottla.demo;

import io.ottla.testkit.EventSource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A stream of server-sent events that is cut, and continues where it was. The reader remembers only
 * the last event's id, as a browser does. One owner.
 */
final class StreamChapter {
  private static final int CUTS = 3;
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private final SharedTopic topic;
  private final Report report;
  private final List<Delivery> deliveries = new ArrayList<>();
  private final Set<String> consumerIds = new HashSet<>();
  private String lastEventId = "";

  StreamChapter(SharedTopic topic, Report report) {
    this.topic = topic;
    this.report = report;
  }

  /** Runs the chapter. Publishes the earthquakes while nobody is connected. */
  void run(List<Earthquake> meanwhile) throws IOException, InterruptedException {
    report.chapter("A stream of server-sent events is cut, and goes on");
    for (int cut = 1; cut <= CUTS; cut++) {
      readUpTo(cut * topic.published() / (CUTS + 1));
    }
    topic.publish(meanwhile);
    readUpTo(topic.published());
    report.line(
        "%d events over %d connections, %d of them published while there was none"
            .formatted(deliveries.size(), CUTS + 1, meanwhile.size()));
    report.check(
        consumerIds.size() == 1,
        "the last event's id was enough to be the same consumer again",
        consumerIds);
    List<String> steps = steps(deliveries);
    report.check(
        steps.isEmpty() && deliveries.size() == topic.published(),
        "every event came once, each partition's in order",
        steps);
  }

  /** Connects, reads until that many events have come in all, and cuts the connection. */
  private void readUpTo(int events) throws IOException {
    Target target = topic.target();
    try (EventSource source =
        EventSource.open(target.api().url(), target.path("/events"), lastEventId)) {
      consumerIds.add(source.header("Ottla-Consumer-Id").orElse("none"));
      while (deliveries.size() < events) {
        EventSource.Event event =
            source.readEvent(PATIENCE).orElseThrow(() -> new IOException("the stream has ended"));
        deliveries.add(Delivery.of(event.json()));
      }
      lastEventId = source.lastId();
    }
  }

  /** Returns the places where an offset does not follow the last one of its partition. */
  private static List<String> steps(List<Delivery> deliveries) {
    List<String> steps = new ArrayList<>();
    Map<Integer, Long> nextOffsets = new HashMap<>();
    for (Delivery delivery : deliveries) {
      long expected = nextOffsets.getOrDefault(delivery.partition(), 0L);
      if (delivery.offset() != expected) {
        steps.add(
            "partition " + delivery.partition() + ": " + delivery.offset() + " after " + expected);
      }
      nextOffsets.put(delivery.partition(), delivery.offset() + 1);
    }
    return steps;
  }
}
