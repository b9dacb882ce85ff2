package io.ottla.service.produce;

import io.ottla.cluster.api.CompiledSchemas;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.append.PartitionAppend;
import io.ottla.cluster.serving.append.PartitionAppend.Condition;
import io.ottla.content.schema.FieldType;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Owner;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.produce.ProduceEvents.StreamRequest;
import io.ottla.service.produce.ProduceStream.CommittedRange;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.SequenceExists;
import io.ottla.state.datagroup.CommandResult.Unknown;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Producer;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Partitioning;
import io.ottla.state.transaction.ScheduleProgress.Progress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ProduceStream} that appends to one topic.
 *
 * <p>With a producer sequence, a retried upload is deduplicated line by line. The result of the
 * first chunk sent to a partition reports how much of the sequence it already contains. Lines up to
 * that point are verified against the stored checksum and skipped, and the remaining lines are
 * appended. If partitions were added since the first attempt, lines are assigned as they were then.
 */
final class TopicProduceStream implements ProduceStream {
  private final StreamRequest request;
  private final Owner caller;
  private final Partitioner partitioner;
  private final InstantSource clock;
  private final ProduceMetrics metrics;
  private final AppendErrors errors;
  private final Supplier<ValueValidator> newValidator;

  /**
   * Upload state, indexed by partition. An element is null until the partition gets its first
   * event.
   */
  private @Nullable StreamedPartition[] partitions;

  private TopicRef topicRef;
  private Partitioning partitioning;
  private long duplicateCount;
  private OptionalLong idWindowMs = OptionalLong.empty();

  TopicProduceStream(
      TopicRef topicRef,
      StreamRequest request,
      Owner caller,
      Partitioner partitioner,
      InstantSource clock,
      ProduceMetrics metrics,
      Supplier<ValueValidator> newValidator) {
    this.topicRef = topicRef;
    this.request = request;
    this.caller = caller;
    this.partitioner = partitioner;
    this.clock = clock;
    this.metrics = metrics;
    this.newValidator = newValidator;
    this.errors = new AppendErrors(topicRef.cluster(), topicRef.topic());
    this.partitions = new StreamedPartition[topicRef.topic().partitions()];
    this.partitioning = new Partitioning(partitions.length, /* isRecorded= */ false);
  }

  @Override
  public String cluster() {
    return topicRef.cluster().name();
  }

  @Override
  public Map<String, FieldType> fieldTypes() {
    // A schema that this node has not seen yet would leave numbers as text.
    if (!topicRef.cluster().awaitCurrentView()) {
      throw topicRef.cluster().staleViewError().notAppended().exception();
    }
    ClusterView view = topicRef.cluster().view();
    Topic topic = view.topic(topicRef.topic().id()).orElse(topicRef.topic());
    return view.schemas()
        .subject(topic.valueSubject())
        .latest()
        .filter(_ -> topic.config().schemaValidation() != SchemaValidation.OFF)
        .map(version -> CompiledSchemas.get(view.schemas(), version.schema()).fieldTypes())
        .orElse(Map.of());
  }

  @Override
  public Event validate(Event event) {
    EventRules.validateEvent(
        topicRef.topic(), event, request.producer(), topicRef.cluster().clock());
    return event;
  }

  @Override
  public ValidPrefix<NumberedEvent> applySchemas(
      List<NumberedEvent> events, EncodingBudget budget, int maxSkipped) {
    ValueValidator validator = newValidator.get();
    if (events.stream().noneMatch(numbered -> validator.appliesTo(numbered.event()))) {
      return new ValidPrefix<>(events, Optional.empty());
    }
    ValidPrefix<Event> valid =
        ValueValidator.prepare(
            events.stream().map(NumberedEvent::event).toList(), _ -> validator, budget, maxSkipped);
    List<NumberedEvent> encoded = new ArrayList<>(valid.events().size());
    for (int i = 0; i < valid.length(); i++) {
      if (!valid.skipped().containsKey(i)) {
        NumberedEvent plain = events.get(i);
        encoded.add(
            new NumberedEvent(
                plain.line(), valid.events().get(encoded.size()), plain.sourceLine()));
      }
    }
    return new ValidPrefix<>(encoded, valid.skipped(), valid.error());
  }

  @Override
  public void recordSkipped(ServiceError error) {
    metrics.skipped().add(topicRef, error);
  }

  @Override
  public Optional<ServiceError> append(List<NumberedEvent> events) {
    if (NumberedEvent.countWithIds(events) > 0) {
      return appendWithIds(events);
    }
    long deadlineNanos = System.nanoTime() + request.timeout().toNanos();
    try {
      choosePartitioning(deadlineNanos);
    } catch (ServiceException e) {
      return Optional.of(e.error());
    }
    return appendInOrder(events, deadlineNanos);
  }

  /** Looks for an earlier attempt, unless a partition has recorded this upload's partitioning. */
  private void choosePartitioning(long deadlineNanos) {
    if (request.producer().isPresent() && !partitioning.isRecorded()) {
      refreshTopic();
      ProducerSequence producer = request.producer().get();
      partitioning =
          new RetryPartitioning(
                  topicRef, producer.keyFor(caller), producer.sequence(), deadlineNanos)
              .forUpload();
    }
  }

  private Optional<ServiceError> appendInOrder(List<NumberedEvent> events, long deadlineNanos) {
    assignToPartitions(events);
    while (true) {
      List<StreamedPartition> pendingPartitions = new ArrayList<>();
      List<PartitionAppend> appends = new ArrayList<>();
      for (StreamedPartition partition : partitions) {
        if (partition != null && !partition.skipDuplicates()) {
          return Optional.of(failSequenceReused(partition));
        }
        if (partition != null && partition.hasPending()) {
          pendingPartitions.add(partition);
          appends.add(toAppend(partition, deadlineNanos));
        }
      }
      if (pendingPartitions.isEmpty()) {
        return Optional.empty();
      }
      List<@Nullable CommandResult> outcomes =
          new AppendSender(topicRef.cluster(), topicRef.topic(), appends, deadlineNanos, metrics)
              .send();
      Optional<ServiceError> error = handleOutcomes(pendingPartitions, outcomes);
      if (error.isPresent()) {
        return error;
      }
    }
  }

  private Optional<ServiceError> appendWithIds(List<NumberedEvent> events) {
    refreshTopic();
    IdDedupSender sender =
        new IdDedupSender(topicRef, metrics, clock.millis(), /* replacesCancelledJobs= */ true);
    events.forEach(event -> sender.add(event.event(), partitionOf(event)));
    ProduceResult result = sender.send(System.nanoTime() + request.timeout().toNanos());
    for (EventResult event : result.events()) {
      if (event instanceof EventResult.Committed committed) {
        partitionState(committed.partition()).recordCommitted(committed.offset());
        duplicateCount += committed.repeated() ? 1 : 0;
      }
    }
    idWindowMs = LongStream.concat(idWindowMs.stream(), result.idWindowMs().stream()).min();
    int rejected = sender.firstRejected();
    Optional<ServiceError> error = result.error();
    if (rejected < 0
        || error.orElseThrow().mayHaveAppended()
        || !(result.events().get(rejected)
            instanceof EventResult.Failed(int _, ServiceError cause))) {
      return error;
    }
    // An error that names a line promises that the earlier lines are committed.
    List<NumberedEvent> earlier =
        IntStream.range(0, rejected)
            .filter(i -> result.events().get(i) instanceof EventResult.Failed)
            .mapToObj(events::get)
            .toList();
    var line = new ErrorDetail.Line(events.get(rejected).sourceLine() + 1);
    return (earlier.isEmpty() ? Optional.<ServiceError>empty() : appendWithIds(earlier))
        .or(() -> Optional.of(cause.with(line)));
  }

  /** Adopts added partitions, because the old ones reject ids that an outdated count assigns. */
  private void refreshTopic() {
    Topic current = topicRef.cluster().view().topic(topicRef.topic().id()).orElse(topicRef.topic());
    if (current.partitions() > partitions.length) {
      topicRef = new TopicRef(topicRef.cluster(), current);
      partitions = Arrays.copyOf(partitions, current.partitions());
      partitioning = new Partitioning(partitions.length, /* isRecorded= */ false);
    }
  }

  /**
   * Rejects a body that differs from the one sent earlier with the same sequence. Unverified events
   * of the earlier upload are removed from the reported progress.
   */
  private ServiceError failSequenceReused(StreamedPartition mismatched) {
    for (StreamedPartition partition : partitions) {
      if (partition != null && (partition == mismatched || !partition.isCaughtUp())) {
        partition.discardUnverifiedRange();
      }
    }
    return errors.sequenceReused(mismatched.number());
  }

  private void assignToPartitions(List<NumberedEvent> events) {
    for (int i = 0; i < events.size(); i++) {
      partitionState(partitionOf(events.get(i))).add(events.get(i));
    }
  }

  private int partitionOf(NumberedEvent event) {
    return partitioner.partition(
        topicRef.topic().id(),
        partitioning.count(),
        event.event(),
        request.producer(),
        event.line());
  }

  private StreamedPartition partitionState(int number) {
    StreamedPartition partition = partitions[number];
    if (partition == null) {
      partition = new StreamedPartition(number);
      partitions[number] = partition;
    }
    return partition;
  }

  private PartitionAppend toAppend(StreamedPartition partition, long deadlineNanos) {
    Topic topic = topicRef.topic();
    long nowMs = clock.millis();
    Condition condition =
        request.producer().isEmpty()
            ? new Condition.None()
            : new Condition.Deduplicated(dedupToken(request.producer().get(), partition, nowMs));
    return new PartitionAppend(
        topic.id(),
        partition.number(),
        EventRules.compression(topic),
        partition.pendingEvents(),
        nowMs,
        condition,
        deadlineNanos);
  }

  private SequenceDedupToken dedupToken(
      ProducerSequence producer, StreamedPartition partition, long nowMs) {
    return new SequenceDedupToken(
        producer.keyFor(caller),
        producer.sequence(),
        partition.mark(),
        partition.computeEndMark(),
        nowMs,
        topicRef
            .cluster()
            .view()
            .producer(producer.producerId())
            .map(Producer::owner)
            .orElse(caller),
        partitioning);
  }

  /**
   * Records the outcome of each append, and returns an error if any failed. An unknown outcome
   * takes precedence over a definite rejection.
   */
  private Optional<ServiceError> handleOutcomes(
      List<StreamedPartition> sent, List<@Nullable CommandResult> outcomes) {
    ServiceError error = null;
    boolean mayHaveAppended = false;
    for (int k = 0; k < outcomes.size(); k++) {
      StreamedPartition partition = sent.get(k);
      CommandResult outcome = outcomes.get(k);
      boolean canContinue =
          switch (outcome) {
            case Appended(long baseOffset, _) -> {
              partition.onAppended(baseOffset);
              partitioning = new Partitioning(partitioning.count(), /* isRecorded= */ true);
              yield true;
            }
            case SequenceExists existing -> partition.adoptProgress(existing.progress());
            case null -> true; // not sent, because another append was rejected
            default -> false;
          };
      if (!canContinue && !mayHaveAppended) {
        mayHaveAppended = outcome instanceof Unknown;
        error =
            error == null || mayHaveAppended ? errors.toError(outcome, partition.number()) : error;
      }
    }
    return Optional.ofNullable(error);
  }

  @Override
  public Optional<ServiceError> finish() {
    for (StreamedPartition partition : partitions) {
      if (partition != null && !partition.isCaughtUp()) {
        return Optional.of(failSequenceReused(partition));
      }
    }
    return Optional.empty();
  }

  @Override
  public Progress progress() {
    SortedMap<Integer, CommittedRange> ranges = new TreeMap<>();
    long count = 0;
    for (StreamedPartition partition : partitions) {
      if (partition != null && partition.committedRange().count() > 0) {
        ranges.put(partition.number(), partition.committedRange());
        count += partition.committedRange().count();
      }
    }
    return new Progress(count, ranges, duplicateCount, idWindowMs);
  }
}
