package io.ottla.service.produce;

import io.ottla.cluster.api.TopicDirectory.TopicRef;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.append.PartitionAppend;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceEvents.ProduceCounts;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Committed;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Failed;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdWindow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Delivers events of which some have ids. A partition that knows any id of a share appends nothing,
 * and names the events that it has. The other events are then sent again. So the new events of a
 * partition are appended together and in order, or not at all.
 *
 * <p>Used once, by the request's thread.
 */
final class IdDelivery {
  private final TopicRef target;
  private final ProduceCounts counts;
  private final long nowMs;
  private final AppendErrors refusals;
  private final EventChecksum checksum = new EventChecksum();
  private final MessageDigest sha256 = sha256();

  /** All events in input order. */
  private final List<Offer> events = new ArrayList<>();

  private final SortedMap<Integer, PartitionEvents> partitions = new TreeMap<>();
  private long windowMs = Long.MAX_VALUE;

  /** An event on its way. */
  private static final class Offer {
    final Event event;
    final Fingerprint fingerprint;
    final PartitionEvents partition;

    /** An earlier event of this request with the same id, which is sent instead. */
    @Nullable Offer original;

    @Nullable Committed result;

    Offer(Event event, Fingerprint fingerprint, PartitionEvents partition) {
      this.event = event;
      this.fingerprint = fingerprint;
      this.partition = partition;
    }
  }

  /** The events of one partition. */
  private static final class PartitionEvents {
    final int number;
    final Map<Long, Offer> byIdHash = new HashMap<>();
    final List<Offer> unsent = new ArrayList<>();
    @Nullable Failed failure;

    PartitionEvents(int number) {
      this.number = number;
    }

    boolean isDue() {
      return failure == null && !unsent.isEmpty();
    }
  }

  /**
   * @param nowMs the time of events that have none of their own
   */
  IdDelivery(TopicRef target, ProduceCounts counts, long nowMs) {
    this.target = target;
    this.counts = counts;
    this.nowMs = nowMs;
    this.refusals = new AppendErrors(target.cluster(), target.topic());
  }

  /** Adds the next event. */
  void add(Event event, int partitionNumber) {
    PartitionEvents partition = partitions.computeIfAbsent(partitionNumber, PartitionEvents::new);
    Offer offer = new Offer(event, fingerprint(event), partition);
    events.add(offer);
    if (event.id() != null) {
      offer.original = partition.byIdHash.putIfAbsent(offer.fingerprint.idHash(), offer);
    }
    if (offer.original == null) {
      partition.unsent.add(offer);
    } else {
      failUnlessSame(offer, offer.original.fingerprint.checksum());
    }
  }

  private Fingerprint fingerprint(Event event) {
    long timestampMs = event.timestampMs() == Event.NO_TIMESTAMP ? nowMs : event.timestampMs();
    if (event.id() == null) {
      return new Fingerprint(Fingerprint.NO_ID, 0, timestampMs);
    }
    byte[] id = event.id().getBytes(StandardCharsets.UTF_8);
    long hash = ByteBuffer.wrap(sha256.digest(id)).getLong();
    return new Fingerprint(
        hash == Fingerprint.NO_ID ? ~hash : hash, checksum.ofIdentified(id, event), timestampMs);
  }

  private void failUnlessSame(Offer offer, long firstChecksum) {
    PartitionEvents partition = offer.partition;
    if (offer.fingerprint.checksum() != firstChecksum && partition.failure == null) {
      String id = Objects.requireNonNull(offer.event.id());
      partition.failure = new Failed(partition.number, refusals.idReused(id, partition.number));
    }
  }

  /** Delivers the events, and returns their results. All may have failed. */
  ProduceResult deliver(long deadlineNanos) {
    // Each turn settles at least one event of each partition.
    for (List<PartitionEvents> due = due(); !due.isEmpty(); due = due()) {
      List<PartitionAppend> shares =
          due.stream().map(partition -> share(partition, deadlineNanos)).toList();
      settle(
          due,
          new Delivery(target.cluster(), target.topic(), shares, deadlineNanos, counts).deliver());
    }
    return new ProduceResult(
        target.topic().name(),
        events.stream().map(IdDelivery::resultOf).toList(),
        windowMs == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(windowMs));
  }

  private List<PartitionEvents> due() {
    return partitions.values().stream().filter(PartitionEvents::isDue).toList();
  }

  private PartitionAppend share(PartitionEvents partition, long deadlineNanos) {
    List<Fingerprint> ids = partition.unsent.stream().map(each -> each.fingerprint).toList();
    return new PartitionAppend(
        target.topic().id(),
        partition.number,
        EventRules.compression(target.topic()),
        partition.unsent.stream().map(each -> each.event).toList(),
        nowMs,
        new PartitionAppend.Condition.Deduplicated(
            new IdDedupToken(target.cluster().maxDedupIds(), ids)),
        deadlineNanos);
  }

  private void settle(List<PartitionEvents> sent, List<@Nullable CommandResult> outcomes) {
    for (int k = 0; k < sent.size(); k++) {
      PartitionEvents partition = sent.get(k);
      switch (outcomes.get(k)) {
        case null -> {} // fails with the share that kept all from being sent
        case CommandResult.IdsChecked verdict -> settle(partition, verdict);
        case CommandResult failed -> {
          ServiceError refusal = refusals.of(failed, partition.number);
          for (PartitionEvents each : outcomes.contains(null) ? sent : List.of(partition)) {
            each.failure = new Failed(each.number, refusal);
          }
        }
      }
    }
  }

  private void settle(PartitionEvents partition, CommandResult.IdsChecked verdict) {
    windowMs = Math.min(windowMs, verdict.windowMs());
    CommandResult.Appended batch = verdict.appended();
    for (int i = 0; i < partition.unsent.size(); i++) {
      Offer offer = partition.unsent.get(i);
      if (batch != null) {
        long timestampMs = batch.effectiveTimestamp(offer.fingerprint.timestampMs());
        offer.result = new Committed(partition.number, batch.baseOffset() + i, timestampMs);
      } else if (verdict.duplicates().containsKey(i)) {
        IdWindow.IdEntry first = verdict.duplicates().get(i);
        failUnlessSame(offer, first.checksum());
        offer.result = new Committed(partition.number, first.offset(), first.timestampMs(), true);
      }
    }
    partition.unsent.removeIf(offer -> offer.result != null);
  }

  private static EventResult resultOf(Offer offer) {
    if (offer.partition.failure != null) {
      return offer.partition.failure;
    }
    if (offer.original == null) {
      return Objects.requireNonNull(offer.result);
    }
    Committed first = Objects.requireNonNull(offer.original.result);
    return new Committed(first.partition(), first.offset(), first.timestampMs(), true);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // every Java has it
    }
  }
}
