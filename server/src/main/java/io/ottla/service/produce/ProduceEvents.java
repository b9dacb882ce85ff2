package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.api.TopicDirectory.TopicRef;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.append.PartitionAppend;
import io.ottla.cluster.append.PartitionAppend.Condition;
import io.ottla.platform.metrics.Histogram;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.produce.TransactionEvents.TopicEvent;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.Appended;
import io.ottla.state.partition.CommandResult.SequenceExists;
import io.ottla.state.partition.CommandResult.Unknown;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.producer.SequenceProgress;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Appends events to a topic. A request is checked completely before any of its events is appended.
 * Then the events of each partition go together to the partition's data group. Thread-safe.
 */
public final class ProduceEvents {
  private static final Condition NO_CONDITION = new Condition.None();

  private final TopicDirectory directory;
  private final InstantSource clock;
  private final Partitioner partitioner;
  private final ProduceCounts counts;

  public ProduceEvents(TopicDirectory directory, InstantSource clock) {
    this(directory, clock, new Partitioner(), new ProduceCounts());
  }

  private ProduceEvents(
      TopicDirectory directory,
      InstantSource clock,
      Partitioner partitioner,
      ProduceCounts counts) {
    this.directory = directory;
    this.clock = clock;
    this.partitioner = partitioner;
    this.counts = counts;
  }

  /**
   * Returns the same use case for a caller who finds topics in this directory. Both share all
   * state.
   */
  public ProduceEvents with(TopicDirectory other) {
    return new ProduceEvents(other, clock, partitioner, counts);
  }

  /** Returns the counts of everything that was published through this object. */
  public ProduceCounts counts() {
    return counts;
  }

  /**
   * Appends the events and waits until they are committed, at most for the request's time-out.
   *
   * @return the results, or a refusal if no event is committed. The refusal's {@code appended} says
   *     whether any event may have been appended
   */
  public ServiceResult<ProduceResult> produce(ProduceRequest request) {
    long deadlineNanos = System.nanoTime() + request.timeout().toNanos();
    return switch (directory.topic(request.cluster(), request.topic())) {
      case ServiceResult.Rejected<TopicRef>(ServiceError refusal) ->
          ServiceResult.rejected(refusal.notAppended());
      case ServiceResult.Ok<TopicRef>(TopicRef found) -> produce(found, request, deadlineNanos);
    };
  }

  private ServiceResult<ProduceResult> produce(
      TopicRef found, ProduceRequest request, long deadlineNanos) {
    Topic topic = found.topic();
    Optional<ServiceError> refusal =
        EventRules.refusal(topic)
            .or(() -> firstRefusal(topic, request))
            .or(() -> ProducerCheck.refusal(directory, found.cluster(), request.producer()));
    if (refusal.isPresent()) {
      return ServiceResult.rejected(refusal.get());
    }
    if (request.hasIds()) {
      return produceWithIds(found, request, deadlineNanos);
    }
    long nowMs = clock.millis();
    Shares shares = divide(topic, request);
    List<PartitionAppend> sent = shares(topic, shares, request.producer(), nowMs, deadlineNanos);
    Optional<ServiceError> noRoom = ProducerCheck.noRoom(found.cluster(), topic, sent);
    if (noRoom.isPresent()) {
      return ServiceResult.rejected(noRoom.get());
    }
    List<@Nullable CommandResult> outcomes =
        new Delivery(found.cluster(), topic, sent, deadlineNanos, counts).deliver();
    AppendErrors refusals = new AppendErrors(found.cluster(), topic);
    return new EventResults(topic, shares, sent, outcomes, refusals, nowMs).answer();
  }

  private ServiceResult<ProduceResult> produceWithIds(
      TopicRef found, ProduceRequest request, long deadlineNanos) {
    IdDelivery delivery = new IdDelivery(found, counts, clock.millis());
    for (Event event : request.events()) {
      delivery.add(event, partitioner.partition(found.topic(), event, Optional.empty(), 0));
    }
    ProduceResult result = delivery.deliver(deadlineNanos);
    return result.events().stream().anyMatch(EventResult.Committed.class::isInstance)
        ? ServiceResult.ok(result)
        : ServiceResult.rejected(result.refusal().orElseThrow());
  }

  private static Optional<ServiceError> firstRefusal(Topic topic, ProduceRequest request) {
    List<Event> events = request.events();
    for (int i = 0; i < events.size(); i++) {
      ServiceError refusal = EventRules.refusal(topic, events.get(i), request.producer());
      if (refusal != null) {
        return Optional.of(refusal.atIndex(i));
      }
    }
    return Optional.empty();
  }

  private Shares divide(Topic topic, ProduceRequest request) {
    List<Event> events = request.events();
    int[] partitions = new int[events.size()];
    for (int i = 0; i < partitions.length; i++) {
      partitions[i] = partitioner.partition(topic, events.get(i), request.producer(), i);
    }
    return Shares.of(events, partitions, topic.partitions());
  }

  private static List<PartitionAppend> shares(
      Topic topic,
      Shares divided,
      Optional<ProducerSequence> producer,
      long nowMs,
      long deadlineNanos) {
    Mark[] after = producer.isPresent() ? marks(divided, topic.partitions()) : null;
    Compression compression = EventRules.compression(topic);
    List<PartitionAppend> shares = new ArrayList<>(divided.partitions().length);
    for (int k = 0; k < divided.partitions().length; k++) {
      int partition = divided.partitions()[k];
      Condition condition =
          after == null
              ? NO_CONDITION
              : new Condition.Deduplicated(
                  new SequenceDedupToken(
                      ProducerKey.ofHttp(producer.get().producerId()),
                      producer.get().sequence(),
                      Mark.START,
                      after[partition],
                      nowMs));
      shares.add(
          new PartitionAppend(
              topic.id(),
              partition,
              compression,
              divided.eventsOf().get(k),
              nowMs,
              condition,
              deadlineNanos));
    }
    return shares;
  }

  /**
   * Returns the marks by partition. Element p is the mark after the request's last event for
   * partition p.
   */
  private static Mark[] marks(Shares shares, int partitions) {
    EventChecksum checksum = new EventChecksum();
    Mark[] marks = new Mark[partitions];
    Arrays.fill(marks, Mark.START);
    for (int i = 0; i < shares.events().size(); i++) {
      int partition = shares.partitionOf()[i];
      marks[partition] = checksum.after(marks[partition], i, shares.events().get(i));
    }
    return marks;
  }

  /** Checks the events of a transaction and builds their batches. Appends nothing. */
  public ServiceResult<TransactionEvents> prepare(
      ServingCluster cluster, List<TopicEvent> events, Optional<ProducerSequence> producer) {
    Optional<ServiceError> refusal = ProducerCheck.refusal(directory, cluster, producer);
    return refusal.isPresent()
        ? ServiceResult.rejected(refusal.get())
        : new TransactionEvents(directory, cluster, counts)
            .prepare(events, producer, partitioner, clock.millis());
  }

  /**
   * Begins to append the events of one body piece by piece.
   *
   * @return the stream, or a refusal. After a refusal nothing is appended, but an earlier attempt
   *     may have appended events
   */
  public ServiceResult<ProduceStream> open(StreamRequest request) {
    return switch (directory.topic(request.cluster(), request.topic())) {
      case ServiceResult.Rejected<TopicRef>(ServiceError refusal) ->
          ServiceResult.rejected(refusal.notAppended());
      case ServiceResult.Ok<TopicRef>(TopicRef found) -> {
        Optional<ServiceError> refusal =
            EventRules.refusal(found.topic())
                .or(() -> ProducerCheck.refusal(directory, found.cluster(), request.producer()));
        yield refusal.isPresent()
            ? ServiceResult.rejected(refusal.get())
            : ServiceResult.ok(new AppendedStream(found, request, partitioner, clock, counts));
      }
    };
  }

  /**
   * A request to append a body piece by piece.
   *
   * @param timeout the time-out of each piece
   * @param producer if present, a body that is sent again under the same sequence continues where
   *     it stopped
   */
  public record StreamRequest(
      Optional<String> cluster,
      String topic,
      Duration timeout,
      Optional<ProducerSequence> producer) {}

  /**
   * A request to append events to one topic. All events are checked before any is appended.
   *
   * @param events at least one, in input order
   * @param producer if empty, a retry appends the events again, except those with ids
   */
  public record ProduceRequest(
      Optional<String> cluster,
      String topic,
      List<Event> events,
      Duration timeout,
      Optional<ProducerSequence> producer) {
    /** Returns whether any event has an id. */
    public boolean hasIds() {
      for (int i = 0; i < events.size(); i++) {
        if (events.get(i).id() != null) {
          return true;
        }
      }
      return false;
    }
  }

  /**
   * The results of a request's events.
   *
   * @param events one result per event, in input order
   * @param idWindowMs the age up to which all these partitions have all their ids; empty if no
   *     event has an id
   */
  public record ProduceResult(String topic, List<EventResult> events, OptionalLong idWindowMs) {
    /** Creates the results of events without ids. */
    public ProduceResult(String topic, List<EventResult> events) {
      this(topic, events, OptionalLong.empty());
    }

    /** The result of one event. */
    public sealed interface EventResult {
      /**
       * The event is on the disks of a majority of the partition's replicas.
       *
       * @param repeated whether it was there before, as its id has shown
       */
      record Committed(int partition, long offset, long timestampMs, boolean repeated)
          implements EventResult {
        /** Creates the result of an event that no id has shown to be a repetition. */
        public Committed(int partition, long offset, long timestampMs) {
          this(partition, offset, timestampMs, false);
        }
      }

      /** The event failed. The refusal says whether the event may have been appended. */
      record Failed(int partition, ServiceError refusal) implements EventResult {}
    }

    /**
     * Returns the refusal of a failed event; of one that may have been appended, if there is one.
     */
    Optional<ServiceError> refusal() {
      ServiceError found = null;
      for (EventResult event : events) {
        if (event instanceof EventResult.Failed(int _, ServiceError refusal)
            && (found == null || refusal.mayHaveAppended())) {
          found = refusal;
        }
      }
      return Optional.ofNullable(found);
    }

    /** Returns whether every event is committed. */
    public boolean allCommitted() {
      for (EventResult event : events) {
        if (event instanceof EventResult.Failed) {
          return false;
        }
      }
      return true;
    }
  }

  /**
   * A request's events, divided by partition. One owner at a time.
   *
   * @param events all events, in input order
   * @param partitionOf element i is the partition of event i
   * @param partitions the partitions that receive events, each once
   * @param eventsOf element k has the events of {@code partitions[k]}, in input order
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Shares(
      List<Event> events, int[] partitionOf, int[] partitions, List<List<Event>> eventsOf) {
    /**
     * Divides the events by partition. Each element of {@code partitionOf} is below {@code
     * partitionCount}.
     */
    static Shares of(List<Event> events, int[] partitionOf, int partitionCount) {
      if (partitionOf.length == 1) {
        return new Shares(events, partitionOf, partitionOf, List.of(events));
      }
      int[] counts = new int[partitionCount];
      int used = 0;
      for (int partition : partitionOf) {
        if (counts[partition]++ == 0) {
          used++;
        }
      }
      int[] partitions = new int[used];
      int[] slotOf = new int[partitionCount];
      List<List<Event>> eventsOf = new ArrayList<>(used);
      for (int partition = 0; partition < partitionCount; partition++) {
        if (counts[partition] > 0) {
          slotOf[partition] = eventsOf.size();
          partitions[eventsOf.size()] = partition;
          eventsOf.add(new ArrayList<>(counts[partition]));
        }
      }
      for (int i = 0; i < partitionOf.length; i++) {
        eventsOf.get(slotOf[partitionOf[i]]).add(events.get(i));
      }
      return new Shares(events, partitionOf, partitions, eventsOf);
    }
  }

  /**
   * Turns the outcomes of a request's shares into results of its events. A retry gets the same
   * answer as the first attempt. Used once.
   *
   * @param timestampMs the time of events that have none of their own
   */
  private record EventResults(
      Topic topic,
      Shares shares,
      List<PartitionAppend> sent,
      List<@Nullable CommandResult> outcomes,
      AppendErrors refusals,
      long timestampMs) {

    ServiceResult<ProduceResult> answer() {
      boolean someAppended = false;
      int failed = -1;
      for (int k = 0; k < outcomes.size(); k++) {
        CommandResult outcome = outcomes.get(k);
        if (isAppended(k)) {
          someAppended = true;
        } else if (outcome != null
            && (failed < 0 || outcome instanceof Unknown || isAppendedApart(k))) {
          failed = k;
        }
      }
      return someAppended
          ? ServiceResult.ok(new ProduceResult(topic.name(), eventResults()))
          : ServiceResult.rejected(refusal(failed));
    }

    /** Returns whether this request or an earlier attempt appended the share without gaps. */
    private boolean isAppended(int k) {
      return switch (outcomes.get(k)) {
        case Appended appended -> true;
        case SequenceExists(SequenceProgress progress) ->
            has(k, progress) && isWithoutGaps(progress);
        case null, default -> false;
      };
    }

    /**
     * Returns whether the share is in its partition with other events between its own. The share
     * was then sent as a stream, and the offset of each single event is unknown.
     */
    private boolean isAppendedApart(int k) {
      return outcomes.get(k) instanceof SequenceExists(SequenceProgress progress)
          && has(k, progress)
          && !isWithoutGaps(progress);
    }

    private boolean has(int k, SequenceProgress progress) {
      return sent.get(k).dedupToken().orElseThrow() instanceof SequenceDedupToken claim
          && progress.mark().equals(claim.after());
    }

    private static boolean isWithoutGaps(SequenceProgress progress) {
      return progress.lastOffset() - progress.firstOffset() + 1 == progress.count();
    }

    private List<EventResult> eventResults() {
      long[] nextOffset = new long[topic.partitions()];
      long[] timestamp = new long[topic.partitions()];
      boolean[] isStamped = new boolean[topic.partitions()];
      EventResult[] failure = new EventResult[topic.partitions()];
      for (int k = 0; k < outcomes.size(); k++) {
        int partition = shares.partitions()[k];
        if (!isAppended(k)) {
          failure[partition] = new EventResult.Failed(partition, refusal(k));
        } else if (outcomes.get(k) instanceof Appended(long baseOffset, long appendTimeMs)) {
          nextOffset[partition] = baseOffset;
          isStamped[partition] = appendTimeMs != RecordBatch.NO_LOG_APPEND_TIME;
          timestamp[partition] = isStamped[partition] ? appendTimeMs : timestampMs;
        } else if (outcomes.get(k) instanceof SequenceExists(SequenceProgress progress)) {
          nextOffset[partition] = progress.firstOffset();
          timestamp[partition] = progress.timestampMs();
          isStamped[partition] = topic.config().usesLogAppendTime();
        }
      }
      List<Event> events = shares.events();
      List<EventResult> results = new ArrayList<>(events.size());
      for (int i = 0; i < events.size(); i++) {
        int partition = shares.partitionOf()[i];
        long own = events.get(i).timestampMs();
        results.add(
            failure[partition] != null
                ? failure[partition]
                : new EventResult.Committed(
                    partition,
                    nextOffset[partition]++,
                    isStamped[partition] || own == Event.NO_TIMESTAMP
                        ? timestamp[partition]
                        : own));
      }
      return results;
    }

    private ServiceError refusal(int k) {
      int partition = shares.partitions()[k];
      return isAppendedApart(k)
          ? refusals.appendedAsStream(partition)
          : refusals.of(outcomes.get(k), partition);
    }
  }

  /**
   * Counts of all published events. Thread-safe.
   *
   * @param traffic the events that were appended, by topic; a repetition of a sequence counts once
   * @param nanos the time until the outcome of a request, or of a piece of an upload, was known
   */
  public record ProduceCounts(TopicTraffic traffic, Histogram nanos) {
    /** Creates counts of nothing. */
    public ProduceCounts() {
      this(new TopicTraffic(), Histogram.ofNanos());
    }
  }
}
