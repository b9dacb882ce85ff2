package io.ottla.demo;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * Compares the contents of a topic with the acknowledged events. Reads each partition from its
 * start offset to its end offset, without a consumer.
 */
final class Verification {
  private final Target target;
  private final Ledger ledger;
  private final List<Earthquake> sent;
  private final List<String> lost = new ArrayList<>();
  private final List<String> unexpected = new ArrayList<>();
  private final List<String> outOfOrder = new ArrayList<>();
  private int stored;

  private Verification(Target target, Ledger ledger, List<Earthquake> sent) {
    this.target = target;
    this.ledger = ledger;
    this.sent = sent;
  }

  /** Waits until the topic's end offsets include the acknowledged events, and verifies it. */
  static Verification await(Target target, Ledger ledger, List<Earthquake> sent)
      throws IOException, InterruptedException {
    return of(
        target, TopicState.await(target, t -> ledger.isCoveredBy(t.endOffsets())), ledger, sent);
  }

  static Verification of(Target target, TopicState topic, Ledger ledger, List<Earthquake> sent)
      throws IOException, InterruptedException {
    Verification verification = new Verification(target, ledger, sent);
    for (TopicState.Partition partition : topic.partitions()) {
      verification.compare(partition);
    }
    return verification;
  }

  private void compare(TopicState.Partition partition) throws IOException, InterruptedException {
    List<Delivery> deliveries = readAll(partition);
    stored += deliveries.size();
    Map<Long, Earthquake> acked =
        new HashMap<>(ledger.byPartition().getOrDefault(partition.number(), Map.of()));
    Map<JsonNode, Earthquake> byValue = new HashMap<>();
    sent.forEach(earthquake -> byValue.put(earthquake.value(), earthquake));
    Map<String, Integer> lastIndexByKey = new HashMap<>();
    Set<Integer> seen = new HashSet<>();
    for (Delivery delivery : deliveries) {
      Earthquake expected = acked.remove(delivery.offset());
      Earthquake actual = byValue.get(delivery.value());
      String position = "partition " + partition.number() + " offset " + delivery.offset();
      if (expected != null && !delivery.matches(expected)) {
        lost.add(position + " holds a different event");
      } else if (actual == null || (expected == null && !ledger.isInDoubt(actual))) {
        unexpected.add(position);
      } else if (seen.add(actual.index())
          && lastIndexByKey.merge(actual.key(), actual.index(), Math::max) > actual.index()) {
        outOfOrder.add(position + ", key " + actual.key());
      }
    }
    acked.forEach((offset, earthquake) ->
        lost.add("partition " + partition.number() + " offset " + offset + " is missing"));
  }

  private List<Delivery> readAll(TopicState.Partition partition)
      throws IOException, InterruptedException {
    List<Delivery> deliveries = new ArrayList<>();
    long offset = partition.startOffset();
    while (offset < partition.endOffset()) {
      JsonNode response =
          target
              .api()
              .get(
                  target.path("/events")
                      + "&partition="
                      + partition.number()
                      + "&offset="
                      + offset
                      + "&max_events=1000&wait_ms=60000")
              .expect(200);
      response.required("events").forEach(event -> deliveries.add(Delivery.of(event)));
      long nextOffset = response.required("next_offset").asLong();
      if (nextOffset <= offset) {
        throw new IOException(
            "partition " + partition.number() + " ends at " + offset + ", before its end offset");
      }
      offset = nextOffset;
    }
    return deliveries;
  }

  int stored() {
    return stored;
  }

  /** Returns the positions at which an acknowledged event is missing or has been replaced. */
  List<String> lost() {
    return lost;
  }

  /** Returns the positions of events that were neither acknowledged nor in doubt. */
  List<String> unexpected() {
    return unexpected;
  }

  /** Returns the positions of events stored after a later event with the same key. */
  List<String> outOfOrder() {
    return outOfOrder;
  }
}
