package io.ottla.service.produce;

import io.ottla.cluster.api.TopicDirectory.TopicRef;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.append.PartitionAppend;
import io.ottla.cluster.append.PartitionAppend.Condition;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceEvents.ProduceCounts;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.produce.ProduceEvents.StreamRequest;
import io.ottla.service.produce.ProduceStream.CommittedRange;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.Appended;
import io.ottla.state.partition.CommandResult.SequenceExists;
import io.ottla.state.partition.CommandResult.Unknown;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ProduceStream} into one topic.
 *
 * <p>With a sequence, the unit of a retry is the line. The first piece for a partition reveals how
 * much of the sequence the partition already has. Lines up to that point are not sent, but compared
 * by their checksum. The later lines are appended after them.
 */
final class AppendedStream implements ProduceStream {
  private final TopicRef target;
  private final StreamRequest request;
  private final Partitioner partitioner;
  private final InstantSource clock;
  private final ProduceCounts counts;
  private final AppendErrors refusals;

  /**
   * The partitions by number. An element is null until an event of the stream goes to its
   * partition.
   */
  private final @Nullable StreamedPartition[] partitions;

  private long repeated;
  private OptionalLong idWindowMs = OptionalLong.empty();

  AppendedStream(
      TopicRef target,
      StreamRequest request,
      Partitioner partitioner,
      InstantSource clock,
      ProduceCounts counts) {
    this.target = target;
    this.request = request;
    this.partitioner = partitioner;
    this.clock = clock;
    this.counts = counts;
    this.refusals = new AppendErrors(target.cluster(), target.topic());
    this.partitions = new StreamedPartition[target.topic().partitions()];
  }

  @Override
  public @Nullable ServiceError check(Event event) {
    return EventRules.refusal(target.topic(), event, request.producer());
  }

  @Override
  public Optional<ServiceError> append(List<NumberedEvent> events) {
    long deadlineNanos = System.nanoTime() + request.timeout().toNanos();
    if (NumberedEvent.ids(events) > 0) {
      return appendWithIds(events, deadlineNanos);
    }
    divide(events);
    while (true) {
      List<StreamedPartition> sending = new ArrayList<>();
      List<PartitionAppend> shares = new ArrayList<>();
      for (StreamedPartition partition : partitions) {
        if (partition != null && !partition.passOver()) {
          return Optional.of(reused(partition));
        }
        if (partition != null && partition.hasMore()) {
          sending.add(partition);
          shares.add(share(partition, deadlineNanos));
        }
      }
      if (sending.isEmpty()) {
        return Optional.empty();
      }
      Optional<ServiceError> noRoom =
          ProducerCheck.noRoom(target.cluster(), target.topic(), shares);
      if (noRoom.isPresent()) {
        return noRoom;
      }
      List<@Nullable CommandResult> outcomes =
          new Delivery(target.cluster(), target.topic(), shares, deadlineNanos, counts).deliver();
      Optional<ServiceError> refusal = settle(sending, outcomes);
      if (refusal.isPresent()) {
        return refusal;
      }
    }
  }

  private Optional<ServiceError> appendWithIds(List<NumberedEvent> events, long deadlineNanos) {
    IdDelivery delivery = new IdDelivery(target, counts, clock.millis());
    events.forEach(event -> delivery.add(event.event(), partitionOf(event)));
    ProduceResult result = delivery.deliver(deadlineNanos);
    for (EventResult event : result.events()) {
      if (event instanceof EventResult.Committed committed) {
        partition(committed.partition()).committed(committed.offset());
        repeated += committed.repeated() ? 1 : 0;
      }
    }
    idWindowMs = LongStream.concat(idWindowMs.stream(), result.idWindowMs().stream()).min();
    return result.refusal();
  }

  /** Refuses a body that is not the one that came under this sequence before. */
  private ServiceError reused(StreamedPartition differing) {
    for (StreamedPartition partition : partitions) {
      if (partition != null && (partition == differing || !partition.isLevel())) {
        partition.disown();
      }
    }
    return refusals.sequenceReused(differing.number());
  }

  private void divide(List<NumberedEvent> events) {
    for (int i = 0; i < events.size(); i++) {
      partition(partitionOf(events.get(i))).add(events.get(i));
    }
  }

  private int partitionOf(NumberedEvent event) {
    return partitioner.partition(target.topic(), event.event(), request.producer(), event.line());
  }

  private StreamedPartition partition(int number) {
    StreamedPartition partition = partitions[number];
    if (partition == null) {
      partition = new StreamedPartition(number);
      partitions[number] = partition;
    }
    return partition;
  }

  private PartitionAppend share(StreamedPartition partition, long deadlineNanos) {
    Topic topic = target.topic();
    long nowMs = clock.millis();
    Condition condition =
        request.producer().isEmpty()
            ? new Condition.None()
            : new Condition.Deduplicated(claim(request.producer().get(), partition, nowMs));
    return new PartitionAppend(
        topic.id(),
        partition.number(),
        EventRules.compression(topic),
        partition.events(),
        nowMs,
        condition,
        deadlineNanos);
  }

  private static SequenceDedupToken claim(
      ProducerSequence producer, StreamedPartition partition, long nowMs) {
    return new SequenceDedupToken(
        ProducerKey.ofHttp(producer.producerId()),
        producer.sequence(),
        partition.mark(),
        partition.markBehindAll(),
        nowMs);
  }

  /**
   * Notes the outcome of each share and returns the refusal of a failed share, if any. A share that
   * may have been appended takes precedence over one that certainly was not.
   */
  private Optional<ServiceError> settle(
      List<StreamedPartition> sent, List<@Nullable CommandResult> outcomes) {
    ServiceError refusal = null;
    boolean perhaps = false;
    for (int k = 0; k < outcomes.size(); k++) {
      StreamedPartition partition = sent.get(k);
      CommandResult outcome = outcomes.get(k);
      boolean goesOn =
          switch (outcome) {
            case Appended(long baseOffset, _) -> {
              partition.appended(baseOffset);
              yield true;
            }
            case SequenceExists known -> partition.learn(known.progress());
            case null -> true; // not sent, because another share was refused
            default -> false;
          };
      if (!goesOn && !perhaps) {
        perhaps = outcome instanceof Unknown;
        refusal = refusal == null || perhaps ? refusals.of(outcome, partition.number()) : refusal;
      }
    }
    return Optional.ofNullable(refusal);
  }

  @Override
  public Optional<ServiceError> finish() {
    for (StreamedPartition partition : partitions) {
      if (partition != null && !partition.isLevel()) {
        return Optional.of(reused(partition));
      }
    }
    return Optional.empty();
  }

  @Override
  public Progress progress() {
    SortedMap<Integer, CommittedRange> extents = new TreeMap<>();
    long count = 0;
    for (StreamedPartition partition : partitions) {
      if (partition != null && partition.extent().count() > 0) {
        extents.put(partition.number(), partition.extent());
        count += partition.extent().count();
      }
    }
    return new Progress(count, extents, repeated, idWindowMs);
  }
}
