package io.ottla.torture.combined;

import io.ottla.torture.combined.Coverage.Feature;
import io.ottla.torture.combined.Observation.Position;
import io.ottla.torture.combined.Write.Outcome;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records what clients write and receive, and reports each violation of these invariants at once:
 *
 * <ul>
 *   <li>A received event belongs to a write that may have committed.
 *   <li>Events, positions and uids correspond one to one.
 *   <li>At most one transaction of a subscriber commits a given job.
 *   <li>A queue delivers no event before it is due, or after it has been accepted.
 *   <li>The deliveries of an event have distinct counts, from 1 to {@code max_deliveries}.
 *   <li>Once a batch of an ordered queue has begun at an offset, no lower offset is delivered.
 *   <li>The same holds for each key of a queue that is ordered by key.
 * </ul>
 *
 * <p>Responses to concurrent requests are recorded in any order. A delivery therefore counts as
 * later than something else only if its request started later, according to {@link #tick}.
 *
 * <p>Thread-safe: the monitor guards all fields.
 */
final class Ledger {
  private final Findings findings;
  private final Coverage coverage;
  private final Map<Write, Outcome> outcomes = new LinkedHashMap<>();
  private final Map<String, Entry> entries = new LinkedHashMap<>();
  private final Map<Position, String> namesByPosition = new HashMap<>();
  private final Map<String, String> namesByUid = new HashMap<>();

  /** For each ordered sequence of events, the highest first offset of a batch, by tick. */
  private final Map<OrderScope, NavigableMap<Long, Long>> orderedOffsets = new HashMap<>();

  private final Map<Write, Long> sentAtMs = new HashMap<>();
  private final Map<Write, Long> confirmedAtMs = new HashMap<>();

  /** Receives the violations that a restore could explain. */
  private Findings rollbackFindings;

  private long ticks;

  /**
   * A key in a partition of the keyed queue or, with an empty key, a partition of the ordered one.
   */
  private record OrderScope(int partition, String key) {}

  /** What is known about one event. */
  private static final class Entry {
    final Event event;
    final Write write;
    final Map<Subscriber, Set<Integer>> deliveries = new EnumMap<>(Subscriber.class);
    final Map<Subscriber, Long> acceptedTicks = new EnumMap<>(Subscriber.class);
    final Set<Subscriber> processedBy = EnumSet.noneOf(Subscriber.class);
    @Nullable Position position;
    @Nullable String uid;

    Entry(Event event, Write write) {
      this.event = event;
      this.write = write;
    }
  }

  Ledger(Findings findings, Coverage coverage) {
    this.findings = findings;
    this.rollbackFindings = findings;
    this.coverage = coverage;
  }

  /**
   * Stops reporting what a restore legitimately causes, such as reused offsets and repeated
   * deliveries. {@link RestoredState} checks the writes from then on.
   */
  synchronized void expectRestores() {
    rollbackFindings = new Findings();
  }

  /** Advances the logical clock, and returns its value. */
  synchronized long tick() {
    return ++ticks;
  }

  /** Records a write before it is sent, and again whenever its outcome changes. */
  synchronized void recordWrite(Write write, Outcome outcome) {
    Outcome previous = outcomes.put(write, outcome);
    if (previous == null) {
      write.events().forEach(event -> entries.put(event.name(), new Entry(event, write)));
    } else if (previous == Outcome.COMMITTED && outcome == Outcome.NOT_COMMITTED) {
      rollbackFindings.add(
          Anomaly.ABORTED_READ, "rejected although it was committed or read: " + write);
    }
    if (outcome != Outcome.NOT_COMMITTED) {
      sentAtMs.putIfAbsent(write, System.currentTimeMillis());
    }
    if (outcome == Outcome.COMMITTED && previous != Outcome.COMMITTED) {
      confirmedAtMs.putIfAbsent(write, System.currentTimeMillis());
      recordProcessed(write);
    }
  }

  private void recordProcessed(Write write) {
    for (String job : write.inputs()) {
      if (!entry(job).processedBy.add(Objects.requireNonNull(write.processor()))) {
        rollbackFindings.add(Anomaly.NOT_EXACTLY_ONCE, job + " was committed again by " + write);
      }
    }
  }

  synchronized boolean isProcessed(Subscriber processor, String name) {
    return entry(name).processedBy.contains(processor);
  }

  /** Records that an event is stored, which proves that its write has committed. */
  synchronized void recordStored(Observation observed) {
    String name = observed.name();
    Entry entry = entries.get(name);
    if (entry == null) {
      findings.add(Anomaly.PHANTOM, observed.toString());
      return;
    }
    if (outcomes.get(entry.write) == Outcome.NOT_COMMITTED) {
      findings.add(Anomaly.ABORTED_READ, observed.toString());
    }
    recordWrite(entry.write, Outcome.COMMITTED);
    Position position = observed.position();
    if (position != null) {
      if (entry.position != null && !entry.position.equals(position)) {
        rollbackFindings.add(Anomaly.DUPLICATE, observed + " is also at " + entry.position);
      }
      entry.position = position;
      String other = namesByPosition.computeIfAbsent(position, _ -> name);
      if (!other.equals(name)) {
        rollbackFindings.add(
            Anomaly.INCONSISTENT_OFFSET, observed + " has the position of " + other);
      }
    }
    String uid = observed.uid();
    if (uid != null) {
      if (entry.uid != null && !entry.uid.equals(uid)) {
        rollbackFindings.add(Anomaly.INCONSISTENT_UID, observed + " also has the uid " + entry.uid);
      }
      entry.uid = uid;
      String other = namesByUid.computeIfAbsent(uid, _ -> name);
      if (!other.equals(name)) {
        findings.add(Anomaly.INCONSISTENT_UID, observed + " has the uid of " + other);
      }
    }
  }

  /**
   * Records a batch that a subscriber has received.
   *
   * @param requestTick a tick from before the batch was requested
   * @param nowMs the epoch time, from the same clock that the servers use
   */
  synchronized void recordDelivery(
      Subscriber subscriber, List<Observation> batch, long requestTick, long nowMs) {
    for (Observation observed : batch) {
      recordStored(observed);
      Entry entry = entries.get(observed.name());
      if (entry == null) {
        continue;
      }
      Set<Integer> counts = entry.deliveries.computeIfAbsent(subscriber, _ -> new HashSet<>());
      if (!subscriber.isQueue()) {
        continue;
      }
      String delivery = subscriber.id() + " delivered " + observed;
      int count = observed.delivery();
      if (count < 1 || count > Subscriber.MAX_DELIVERIES || !counts.add(count)) {
        rollbackFindings.add(
            Anomaly.WRONG_DELIVERY_COUNT, delivery + " after deliveries " + counts);
      }
      if (nowMs < entry.event.dueAtMs()) {
        findings.add(
            Anomaly.EARLY_DELIVERY, delivery + " " + (entry.event.dueAtMs() - nowMs) + " ms early");
      }
      if (entry.acceptedTicks.getOrDefault(subscriber, Long.MAX_VALUE) < requestTick) {
        rollbackFindings.add(Anomaly.DUPLICATE, delivery + " after it was accepted");
      }
      updateCoverage(subscriber, entry.event, counts.size());
      if (subscriber == Subscriber.KEYED_QUEUE) {
        checkOrder(
            entry.event.key(), List.of(Objects.requireNonNull(observed.position())), requestTick);
      }
    }
    if (subscriber == Subscriber.ORDERED_QUEUE && !batch.isEmpty()) {
      checkOrder(
          "",
          batch.stream().map(observed -> Objects.requireNonNull(observed.position())).toList(),
          requestTick);
    }
  }

  private void updateCoverage(Subscriber queue, Event event, int deliveries) {
    if (event.isDelayed()) {
      coverage.add(Feature.DELAYED_DELIVERY);
    }
    if (deliveries == Subscriber.MAX_DELIVERIES) {
      switch (queue) {
        case UNORDERED_QUEUE -> coverage.add(Feature.UNORDERED_RETRIES_EXHAUSTED);
        case ORDERED_QUEUE -> coverage.add(Feature.ORDERED_RETRIES_EXHAUSTED);
        case HEALTHY_WEBHOOK -> coverage.add(Feature.WEBHOOK_RETRIES_EXHAUSTED);
        case KEYED_QUEUE, QUIET_QUEUE, DEAD_WEBHOOK, HTTP_GROUP, KAFKA_GROUP -> {}
      }
    }
  }

  private void checkOrder(String key, List<Position> batch, long requestTick) {
    Position first = batch.getFirst();
    NavigableMap<Long, Long> offsets =
        orderedOffsets.computeIfAbsent(
            new OrderScope(first.partition(), key), _ -> new TreeMap<>(Map.of(0L, 0L)));
    long previousOffset = offsets.floorEntry(requestTick).getValue();
    for (Position position : batch) {
      if (position.offset() < previousOffset) {
        rollbackFindings.add(Anomaly.OUT_OF_ORDER, position + " followed offset " + previousOffset);
      }
      previousOffset = position.offset();
    }
    offsets.put(tick(), Math.max(first.offset(), offsets.lastEntry().getValue()));
  }

  /** Records that the server has confirmed the acceptance of a job. */
  synchronized void recordAccepted(Subscriber queue, String name) {
    entry(name).acceptedTicks.putIfAbsent(queue, tick());
  }

  synchronized boolean isAccepted(Subscriber queue, String name) {
    return entry(name).acceptedTicks.containsKey(queue);
  }

  synchronized boolean isPoison(String name) {
    return entry(name).event.isPoison();
  }

  private Entry entry(String name) {
    return Objects.requireNonNull(entries.get(name), name);
  }

  /** Returns the writes that were acknowledged, or of which any event was received. */
  synchronized List<Write> committedWrites() {
    return outcomes.keySet().stream()
        .filter(write -> outcomes.get(write) == Outcome.COMMITTED)
        .toList();
  }

  /** Returns all writes so far. */
  synchronized List<TimedWrite> history() {
    return outcomes.keySet().stream().map(this::withTimes).toList();
  }

  private TimedWrite withTimes(Write write) {
    return new TimedWrite(
        write,
        outcomes.get(write),
        sentAtMs.getOrDefault(write, TimedWrite.NEVER),
        confirmedAtMs.getOrDefault(write, TimedWrite.NEVER));
  }

  List<Event> committedJobs() {
    return committedWrites().stream()
        .flatMap(write -> write.events().stream())
        .filter(Event::isJob)
        .toList();
  }

  /** Returns a line for each subscriber that has yet to receive some of the jobs. */
  synchronized List<String> undelivered(List<Event> jobs) {
    List<String> lines = new ArrayList<>();
    for (Subscriber subscriber : EnumSet.complementOf(EnumSet.of(Subscriber.DEAD_WEBHOOK))) {
      List<Event> missing =
          jobs.stream()
              .filter(job -> !entry(job.name()).deliveries.containsKey(subscriber))
              .toList();
      if (!missing.isEmpty()) {
        Event first = missing.getFirst();
        lines.add(
            "%s has not received %d jobs, such as %s at %s"
                .formatted(subscriber.id(), missing.size(), first, entry(first.name()).position));
      }
    }
    return lines;
  }
}
