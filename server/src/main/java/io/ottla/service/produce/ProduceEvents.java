package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.append.PartitionAppend;
import io.ottla.cluster.serving.append.PartitionAppend.Condition;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.produce.TransactionEvents.TopicEvent;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.SequenceExists;
import io.ottla.state.datagroup.CommandResult.Unknown;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.Partitioning;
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
 * Appends events to a topic. The entire request is validated before any event is appended. The
 * events of each partition are then sent to its data group as one append. Thread-safe.
 */
public final class ProduceEvents {
  private static final Condition NO_CONDITION = new Condition.None();

  private final TopicResolver resolver;
  private final InstantSource clock;
  private final Partitioner partitioner;
  private final ProduceMetrics metrics;

  public ProduceEvents(TopicResolver resolver, InstantSource clock) {
    this(resolver, clock, new Partitioner(), new ProduceMetrics());
  }

  private ProduceEvents(
      TopicResolver resolver,
      InstantSource clock,
      Partitioner partitioner,
      ProduceMetrics metrics) {
    this.resolver = resolver;
    this.clock = clock;
    this.partitioner = partitioner;
    this.metrics = metrics;
  }

  /**
   * Returns a view of this service that resolves and authorizes topics through another resolver.
   * All other state is shared.
   */
  public ProduceEvents withResolver(TopicResolver newResolver) {
    return new ProduceEvents(newResolver, clock, partitioner, metrics);
  }

  /** Returns the produce metrics of this service and all its views. */
  public ProduceMetrics metrics() {
    return metrics;
  }

  /**
   * Appends the events, and blocks until they are committed or the request times out.
   *
   * @return the result of each event, or an error if none is known to be committed. The error's
   *     {@code may_be_appended} field indicates whether any event may have been appended
   */
  public ServiceResult<ProduceResult> produce(ProduceRequest request) {
    return ServiceResult.of(() -> validateAndAppend(request));
  }

  private ProduceResult validateAndAppend(ProduceRequest request) {
    long deadlineNanos = System.nanoTime() + request.timeout().toNanos();
    TopicRef topicRef = writableTopic(request.cluster(), request.topic());
    Topic topic = topicRef.topic();
    validateEvents(topicRef, request);
    ProducerValidator.validate(resolver, topicRef.cluster(), request.producer());
    boolean needsSchemas =
        topic.config().schemaValidation() != SchemaValidation.OFF || request.requiresSchemas();
    ProduceRequest encoded = needsSchemas ? applySchema(topicRef, request) : request;
    return encoded.hasIds()
        ? appendWithIds(topicRef, encoded, deadlineNanos)
        : append(topicRef, encoded, deadlineNanos);
  }

  private TopicRef writableTopic(Optional<String> cluster, String topic) {
    try {
      TopicRef topicRef = resolver.topic(cluster, topic);
      EventRules.validateTopic(topicRef.topic());
      return topicRef;
    } catch (ServiceException e) {
      throw e.error().notAppended().exception();
    }
  }

  private ProduceRequest applySchema(TopicRef topicRef, ProduceRequest request) {
    ValueValidator validator = newValidator(topicRef);
    var budget = new EncodingBudget(request.memory().orElseGet(MemoryReservation::unbounded));
    return request.withEvents(
        ValueValidator.prepare(request.events(), _ -> validator, budget).requireAll());
  }

  private ValueValidator newValidator(TopicRef topicRef) {
    return new ValueValidator(
        topicRef, resolver.authorization().owner(), metrics.rejections(), new SchemaBudget());
  }

  /** Returns the present partitioning, unless an earlier attempt has used another. */
  private Partitioning choosePartitioning(
      TopicRef topicRef, ProduceRequest request, long deadlineNanos) {
    Topic topic = topicRef.topic();
    if (request.producer().isEmpty() || topic.expansions().isEmpty()) {
      return new Partitioning(topic.partitions(), /* isRecorded= */ false);
    }
    ProducerSequence producer = request.producer().get();
    var key = producer.keyFor(resolver.authorization().owner());
    return new RetryPartitioning(topicRef, key, producer.sequence(), deadlineNanos)
        .forBatch(count -> assignPartitions(topic, count, request));
  }

  /**
   * Like {@link #produce(ProduceRequest)}, but fails unless all events are committed. For senders
   * that do not read per-event results. The request may have no events.
   */
  public ServiceResult<ProduceResult> produceAll(ProduceRequest request) {
    return ServiceResult.of(() -> {
      if (request.events().isEmpty()) {
        TopicRef topicRef = resolver.topic(request.cluster(), request.topic());
        return new ProduceResult(topicRef.cluster().name(), request.topic(), List.of());
      }
      ProduceResult result = validateAndAppend(request);
      if (!result.allCommitted()) {
        throw result.error().orElseThrow().possiblyAppended().exception();
      }
      return result;
    });
  }

  private ProduceResult append(TopicRef topicRef, ProduceRequest request, long deadlineNanos) {
    Topic topic = topicRef.topic();
    Partitioning partitioning = choosePartitioning(topicRef, request, deadlineNanos);
    PartitionedEvents partitioned =
        PartitionedEvents.of(
            request.events(),
            assignPartitions(topic, partitioning.count(), request),
            topic.partitions());
    long nowMs = clock.millis();
    List<PartitionAppend> appends =
        buildAppends(topic, partitioned, partitioning, request.producer(), nowMs, deadlineNanos);
    List<@Nullable CommandResult> outcomes =
        new AppendSender(topicRef.cluster(), topic, appends, deadlineNanos, metrics).send();
    AppendErrors errors = new AppendErrors(topicRef.cluster(), topic);
    return new ResultBuilder(
            topicRef.cluster().name(), topic, partitioned, appends, outcomes, errors, nowMs)
        .build();
  }

  private ProduceResult appendWithIds(
      TopicRef topicRef, ProduceRequest request, long deadlineNanos) {
    IdDedupSender sender =
        new IdDedupSender(topicRef, metrics, clock.millis(), request.replacesCancelledJobs());
    for (Event event : request.events()) {
      sender.add(event, partitioner.partition(topicRef.topic(), event, Optional.empty(), 0));
    }
    ProduceResult result = sender.send(deadlineNanos);
    if (result.events().stream().noneMatch(EventResult.Committed.class::isInstance)) {
      throw result.error().orElseThrow().exception();
    }
    return result;
  }

  private static void validateEvents(TopicRef topicRef, ProduceRequest request) {
    List<Event> events = request.events();
    for (int i = 0; i < events.size(); i++) {
      try {
        EventRules.validateEvent(
            topicRef.topic(), events.get(i), request.producer(), topicRef.cluster().clock());
      } catch (ServiceException e) {
        throw e.error().atIndex(i).exception();
      }
    }
  }

  private int[] assignPartitions(Topic topic, int partitionCount, ProduceRequest request) {
    List<Event> events = request.events();
    int[] partitions = new int[events.size()];
    for (int i = 0; i < partitions.length; i++) {
      partitions[i] =
          partitioner.partition(topic.id(), partitionCount, events.get(i), request.producer(), i);
    }
    return partitions;
  }

  private List<PartitionAppend> buildAppends(
      Topic topic,
      PartitionedEvents partitioned,
      Partitioning partitioning,
      Optional<ProducerSequence> producer,
      long nowMs,
      long deadlineNanos) {
    Mark[] endMarks =
        producer.isPresent() ? computeEndMarks(partitioned, topic.partitions()) : null;
    Compression compression = EventRules.compression(topic);
    List<PartitionAppend> appends = new ArrayList<>(partitioned.partitions().length);
    for (int k = 0; k < partitioned.partitions().length; k++) {
      int partition = partitioned.partitions()[k];
      Condition condition =
          endMarks == null
              ? NO_CONDITION
              : new Condition.Deduplicated(
                  new SequenceDedupToken(
                      producer.get().keyFor(resolver.authorization().owner()),
                      producer.get().sequence(),
                      Mark.START,
                      endMarks[partition],
                      nowMs,
                      resolver.authorization().owner(),
                      partitioning));
      appends.add(
          new PartitionAppend(
              topic.id(),
              partition,
              compression,
              partitioned.eventsBySlot().get(k),
              nowMs,
              condition,
              deadlineNanos));
    }
    return appends;
  }

  /**
   * Returns the line number and running checksum after the request's last event in each partition,
   * indexed by partition.
   */
  private static Mark[] computeEndMarks(PartitionedEvents partitioned, int partitions) {
    EventChecksum checksum = new EventChecksum();
    Mark[] marks = new Mark[partitions];
    Arrays.fill(marks, Mark.START);
    for (int i = 0; i < partitioned.events().size(); i++) {
      int partition = partitioned.partitionByEvent()[i];
      marks[partition] = checksum.advance(marks[partition], i, partitioned.events().get(i));
    }
    return marks;
  }

  /**
   * Validates an event by the given metadata, and returns it as its topic would store it. Checks no
   * permission, and appends and records nothing.
   */
  public Event prepare(
      ServingCluster cluster, ClusterView view, Topic topic, Event event, Owner owner) {
    EventRules.validateTopic(topic);
    EventRules.validateEvent(topic, event, Optional.empty(), cluster.clock());
    return ValueValidator.prepareIn(view, new TopicRef(cluster, topic), owner, event);
  }

  /** Selects the partition for an event that {@link #prepare} has returned. */
  public int partitionOf(Topic topic, Event event) {
    return partitioner.partition(topic, event, Optional.empty(), 0);
  }

  /** Validates the events of a transaction and builds their batches, without appending them. */
  public TransactionEvents prepareTransaction(
      ServingCluster cluster,
      List<TopicEvent> events,
      Optional<ProducerSequence> producer,
      Optional<String> idempotencyKey,
      MemoryReservation memory) {
    ProducerValidator.validate(resolver, cluster, producer);
    return new TransactionEvents(resolver, cluster, metrics, partitioner, producer, idempotencyKey)
        .prepare(events, new EncodingBudget(memory), clock.millis());
  }

  /**
   * Opens a stream that appends a request body in chunks.
   *
   * @throws ServiceException if the topic or the producer is rejected. This call has then appended
   *     nothing, but an earlier attempt may have
   */
  public ProduceStream openStream(StreamRequest request) {
    TopicRef topicRef = writableTopic(request.cluster(), request.topic());
    ProducerValidator.validate(resolver, topicRef.cluster(), request.producer());
    return new TopicProduceStream(
        topicRef,
        request,
        resolver.authorization().owner(),
        partitioner,
        clock,
        metrics,
        () -> newValidator(topicRef));
  }

  /**
   * A request to append a body in chunks.
   *
   * @param timeout the timeout for each chunk
   * @param producer if present, a retry with the same sequence resumes where the earlier upload
   *     stopped
   */
  public record StreamRequest(
      Optional<String> cluster,
      String topic,
      Duration timeout,
      Optional<ProducerSequence> producer) {}

  /**
   * A request to append events to one topic.
   *
   * @param events at least one event, in input order
   * @param producer makes retries idempotent; if empty, a retry duplicates all events that have no
   *     id
   * @param memory the reservation to which encoded values are added
   * @param replacesCancelledJobs false if the sender repeats an id only as a retry, which it cannot
   *     show by an unchanged timestamp
   */
  public record ProduceRequest(
      Optional<String> cluster,
      String topic,
      List<Event> events,
      Duration timeout,
      Optional<ProducerSequence> producer,
      Optional<MemoryReservation> memory,
      boolean replacesCancelledJobs) {
    /** Creates a request without memory accounting. */
    public ProduceRequest(
        Optional<String> cluster,
        String topic,
        List<Event> events,
        Duration timeout,
        Optional<ProducerSequence> producer) {
      this(cluster, topic, events, timeout, producer, Optional.empty(), true);
    }

    public ProduceRequest withEvents(List<Event> newEvents) {
      return new ProduceRequest(
          cluster, topic, newEvents, timeout, producer, memory, replacesCancelledJobs);
    }

    public ProduceRequest withMemory(MemoryReservation reservation) {
      return new ProduceRequest(
          cluster,
          topic,
          events,
          timeout,
          producer,
          Optional.of(reservation),
          replacesCancelledJobs);
    }

    public ProduceRequest keepingCancellations() {
      return new ProduceRequest(
          cluster, topic, events, timeout, producer, memory, /* replacesCancelledJobs= */ false);
    }

    private boolean requiresSchemas() {
      for (Event event : events) {
        if (event.encoding().requiresSchema()) {
          return true;
        }
      }
      return false;
    }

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
   * The per-event results of a produce request.
   *
   * @param events one result per event, in input order
   * @param idWindowMs the effective deduplication window: the age up to which all affected
   *     partitions retain every event id. Empty if no event has an id
   */
  public record ProduceResult(
      String cluster, String topic, List<EventResult> events, OptionalLong idWindowMs) {
    /** Creates a result for events without ids. */
    public ProduceResult(String cluster, String topic, List<EventResult> events) {
      this(cluster, topic, events, OptionalLong.empty());
    }

    /** The result of one event. */
    public sealed interface EventResult {
      /**
       * The event is durable on a majority of the partition's replicas.
       *
       * @param repeated whether its id identified it as a duplicate; the offset and timestamp are
       *     then those of the original
       */
      record Committed(int partition, long offset, long timestampMs, boolean repeated)
          implements EventResult {
        /** Creates the result for an event that is not a duplicate by id. */
        public Committed(int partition, long offset, long timestampMs) {
          this(partition, offset, timestampMs, false);
        }
      }

      /** The append failed. The error indicates whether the event may have been appended anyway. */
      record Failed(int partition, ServiceError error) implements EventResult {}
    }

    /**
     * Returns the error of a failed event, preferring one that may have been appended. Empty if
     * none failed.
     */
    public Optional<ServiceError> error() {
      ServiceError selected = null;
      for (EventResult event : events) {
        if (event instanceof EventResult.Failed(int _, ServiceError error)
            && (selected == null || error.mayHaveAppended())) {
          selected = error;
        }
      }
      return Optional.ofNullable(selected);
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
   * A request's events, grouped by partition. Not thread-safe.
   *
   * @param events all events, in input order
   * @param partitionByEvent element i is the partition of event i
   * @param partitions the distinct partitions that receive events; an index into this array is a
   *     slot
   * @param eventsBySlot element k holds the events of {@code partitions[k]}, in input order
   */
  @SuppressWarnings("ArrayRecordComponent") // instances are never compared
  private record PartitionedEvents(
      List<Event> events,
      int[] partitionByEvent,
      int[] partitions,
      List<List<Event>> eventsBySlot) {
    /**
     * Groups the events by partition. Each element of {@code partitionByEvent} must be less than
     * {@code partitionCount}.
     */
    static PartitionedEvents of(List<Event> events, int[] partitionByEvent, int partitionCount) {
      if (partitionByEvent.length == 1) {
        return new PartitionedEvents(events, partitionByEvent, partitionByEvent, List.of(events));
      }
      int[] counts = new int[partitionCount];
      int usedPartitions = 0;
      for (int partition : partitionByEvent) {
        if (counts[partition]++ == 0) {
          usedPartitions++;
        }
      }
      int[] partitions = new int[usedPartitions];
      int[] slotByPartition = new int[partitionCount];
      List<List<Event>> eventsBySlot = new ArrayList<>(usedPartitions);
      for (int partition = 0; partition < partitionCount; partition++) {
        if (counts[partition] > 0) {
          slotByPartition[partition] = eventsBySlot.size();
          partitions[eventsBySlot.size()] = partition;
          eventsBySlot.add(new ArrayList<>(counts[partition]));
        }
      }
      for (int i = 0; i < partitionByEvent.length; i++) {
        eventsBySlot.get(slotByPartition[partitionByEvent[i]]).add(events.get(i));
      }
      return new PartitionedEvents(events, partitionByEvent, partitions, eventsBySlot);
    }
  }

  /**
   * Converts the outcomes of a request's partition appends into per-event results. A deduplicated
   * retry gets the same result as the first attempt. Single-use.
   *
   * @param defaultTimestampMs the timestamp for events that have none
   */
  private record ResultBuilder(
      String cluster,
      Topic topic,
      PartitionedEvents partitioned,
      List<PartitionAppend> appends,
      List<@Nullable CommandResult> outcomes,
      AppendErrors errors,
      long defaultTimestampMs) {

    ProduceResult build() {
      boolean anyAppended = false;
      int failedIndex = -1;
      for (int index = 0; index < outcomes.size(); index++) {
        CommandResult outcome = outcomes.get(index);
        if (isAppended(index)) {
          anyAppended = true;
        } else if (outcome != null
            && (failedIndex < 0 || outcome instanceof Unknown || isAppendedInterleaved(index))) {
          failedIndex = index;
        }
      }
      if (!anyAppended) {
        throw errorFor(failedIndex).exception();
      }
      return new ProduceResult(cluster, topic.name(), eventResults());
    }

    /**
     * Returns whether this request or an earlier attempt wrote the append's events at contiguous
     * offsets.
     */
    private boolean isAppended(int index) {
      return switch (outcomes.get(index)) {
        case Appended appended -> true;
        case SequenceExists(SequenceProgress progress) ->
            matchesProgress(index, progress) && isContiguous(progress);
        case null, default -> false;
      };
    }

    /**
     * Returns whether the append's events are already in the partition, interleaved with other
     * events. This happens after a streaming upload, and their individual offsets are then unknown.
     */
    private boolean isAppendedInterleaved(int index) {
      return outcomes.get(index) instanceof SequenceExists(SequenceProgress progress)
          && matchesProgress(index, progress)
          && !isContiguous(progress);
    }

    private boolean matchesProgress(int index, SequenceProgress progress) {
      return appends.get(index).dedupToken().orElseThrow() instanceof SequenceDedupToken dedupToken
          && progress.mark().equals(dedupToken.after());
    }

    private static boolean isContiguous(SequenceProgress progress) {
      return progress.lastOffset() - progress.firstOffset() + 1 == progress.count();
    }

    private List<EventResult> eventResults() {
      long[] nextOffsets = new long[topic.partitions()];
      long[] timestamps = new long[topic.partitions()];
      boolean[] usesLogAppendTime = new boolean[topic.partitions()];
      EventResult[] failures = new EventResult[topic.partitions()];
      for (int index = 0; index < outcomes.size(); index++) {
        int partition = partitioned.partitions()[index];
        if (!isAppended(index)) {
          failures[partition] = new EventResult.Failed(partition, errorFor(index));
        } else if (outcomes.get(index) instanceof Appended(long baseOffset, long appendTimeMs)) {
          nextOffsets[partition] = baseOffset;
          usesLogAppendTime[partition] = appendTimeMs != RecordBatch.NO_LOG_APPEND_TIME;
          timestamps[partition] = usesLogAppendTime[partition] ? appendTimeMs : defaultTimestampMs;
        } else if (outcomes.get(index) instanceof SequenceExists(SequenceProgress progress)) {
          nextOffsets[partition] = progress.firstOffset();
          timestamps[partition] = progress.timestampMs();
          usesLogAppendTime[partition] = topic.config().usesLogAppendTime();
        }
      }
      List<Event> events = partitioned.events();
      List<EventResult> results = new ArrayList<>(events.size());
      for (int i = 0; i < events.size(); i++) {
        int partition = partitioned.partitionByEvent()[i];
        long eventTimestampMs = events.get(i).timestampMs();
        results.add(
            failures[partition] != null
                ? failures[partition]
                : new EventResult.Committed(
                    partition,
                    nextOffsets[partition]++,
                    usesLogAppendTime[partition] || eventTimestampMs == Event.NO_TIMESTAMP
                        ? timestamps[partition]
                        : eventTimestampMs));
      }
      return results;
    }

    private ServiceError errorFor(int index) {
      int partition = partitioned.partitions()[index];
      return isAppendedInterleaved(index)
          ? errors.appendedAsStream(partition)
          : errors.toError(outcomes.get(index), partition);
    }
  }
}
