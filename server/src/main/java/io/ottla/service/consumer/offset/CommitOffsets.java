package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.metrics.Histogram;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.CommitResult.Committed;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.DecisionContext;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupReply;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.cursor.CursorInput;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** Commits a consumer's offsets, or resets those of a group. Thread-safe. */
public final class CommitOffsets {
  private final ConsumerLookup consumerLookup;
  private final GroupCoordinators coordinators;
  private final ResetOffsets resetOffsets;
  private final Histogram latencyNanos;

  public CommitOffsets(TopicResolver resolver, GroupCoordinators coordinators) {
    this(resolver, coordinators, Histogram.ofNanos());
  }

  private CommitOffsets(
      TopicResolver resolver, GroupCoordinators coordinators, Histogram latencyNanos) {
    this.latencyNanos = latencyNanos;
    this.consumerLookup = new ConsumerLookup(resolver);
    this.coordinators = coordinators;
    this.resetOffsets = new ResetOffsets(resolver, coordinators);
  }

  /**
   * Returns a view of this service that resolves and authorizes topics through another resolver.
   * All other state is shared.
   */
  public CommitOffsets withResolver(TopicResolver resolver) {
    return new CommitOffsets(resolver, coordinators, latencyNanos);
  }

  /** Returns the histogram of commit latency, in nanoseconds. */
  public Histogram latencyNanos() {
    return latencyNanos;
  }

  /** Returns the consumer that received a cursor, or empty if it is not a consumer's cursor. */
  public static OptionalLong consumerIdOf(String encodedCursor) {
    try {
      return Cursor.decode(encodedCursor).stream()
          .mapToLong(cursor -> Long.parseLong(cursor.memberId()))
          .findFirst();
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }

  /** Commits or resets offsets. Blocks until they are durable on a majority of replicas. */
  public CommitResult commit(CommitRequest request) {
    long startNanos = System.nanoTime();
    try {
      return switch (request) {
        case CommitRequest.ByConsumer commit -> execute(plan(commit));
        case CommitRequest.PartOfResponse part -> execute(planPart(part));
        case CommitRequest.Reset reset -> resetOffsets.reset(reset);
      };
    } finally {
      latencyNanos.addSince(startNanos);
    }
  }

  /** Returns what a reset would do. Blocks. */
  public OffsetPlans.ResetPreview preview(CommitRequest.Reset reset) {
    return resetOffsets.preview(reset);
  }

  private static CommitResult execute(PlannedCommit plan) {
    return plan.result(plan.runtime().decide(plan.operation()).value());
  }

  /**
   * A validated offset commit that has not been submitted to the coordinator yet.
   *
   * @param partitionCount the number of partitions listed in the request; 0 for a commit of the
   *     current position
   * @param operation the operation to run on the coordinator
   * @param cursorCommit present if the request commits a cursor
   */
  public record PlannedCommit(
      ConsumerRef consumerRef,
      CoordinatorRuntime runtime,
      int partitionCount,
      Function<DecisionContext, Decision<GroupReply.Committed>> operation,
      Optional<GroupRequest.CommitCursor> cursorCommit) {
    public CommitResult result(GroupReply.Committed reply) {
      return new CommitResult(
          OptionalLong.of(consumerRef.consumer().id()),
          consumerRef.consumer().group(),
          committedOffsets(reply));
    }
  }

  /**
   * Validates a consumer's commit without executing it, so that it can also run as part of a
   * transaction.
   */
  public PlannedCommit plan(CommitRequest.ByConsumer request) {
    ConsumerRef consumerRef = consumerLookup.find(request.consumerId());
    return switch (request) {
      case CommitRequest.Position _ -> planPosition(consumerRef);
      case CommitRequest.UpToCursor(_, String cursor) -> planCursor(consumerRef, decode(cursor));
      case CommitRequest.Offsets(_, List<PartitionOffset> offsets) ->
          planOffsets(consumerRef, offsets);
    };
  }

  private PlannedCommit planPosition(ConsumerRef consumerRef) {
    var commit =
        new GroupRequest.CommitPosition(consumerRef.consumer().group(), consumerRef.memberId());
    return new PlannedCommit(
        consumerRef,
        runtimeFor(consumerRef),
        0,
        context ->
            context.http().commit(commit, context.topics(), context.bounds(), context.nowMs()),
        Optional.empty());
  }

  private PlannedCommit planPart(CommitRequest.PartOfResponse request) {
    ConsumerRef consumerRef = consumerLookup.find(request.consumerId());
    Cursor cursor = decode(request.cursor());
    SortedMap<TopicPartition, OffsetToCommit> targets;
    try {
      targets = resolveFor(consumerRef, request.offsets());
    } catch (ServiceException e) {
      // The topic of a response may since have been deleted, or recreated with fewer partitions.
      if (e.code() == ErrorCode.TOPIC_NOT_FOUND || e.code() == ErrorCode.PARTITION_OUT_OF_RANGE) {
        throw new ServiceException(ErrorCode.NOT_ASSIGNED, e.error().detail());
      }
      throw e;
    }
    return planCursor(consumerRef, narrow(cursor, targets));
  }

  private static Cursor decode(String text) {
    Optional<Cursor> cursor = Cursor.decode(text);
    if (cursor.isEmpty()) {
      throw ServiceException.invalid("cursor", "invalid cursor: use one from an earlier response");
    }
    return cursor.get();
  }

  /** Returns a cursor with only these offsets, and with the epochs in which they were delivered. */
  private static Cursor narrow(Cursor cursor, SortedMap<TopicPartition, OffsetToCommit> targets) {
    SortedMap<TopicPartition, Cursor.CursorPosition> positions = new TreeMap<>();
    for (var target : targets.entrySet()) {
      Cursor.CursorPosition end = cursor.positions().get(target.getKey());
      OffsetToCommit offset = target.getValue();
      String name =
          "partition %d of topic %s".formatted(target.getKey().partition(), offset.topic());
      if (end == null) {
        throw new ServiceException(
            ErrorCode.NOT_ASSIGNED,
            "the cursor lacks " + name + ": it was not assigned, or the topic was recreated");
      }
      if (offset.offset() > end.nextOffset() || !offset.metadata().isEmpty()) {
        throw ServiceException.invalid(
            "offsets",
            "with a cursor, the offset of %s must be at most %d, and have no metadata"
                .formatted(name, end.nextOffset()));
      }
      positions.put(target.getKey(), end.withOffset(offset.offset()));
    }
    return cursor.withPositions(positions).withInput(CursorInput.NONE);
  }

  private PlannedCommit planCursor(ConsumerRef consumerRef, Cursor cursor) {
    var commit =
        new GroupRequest.CommitCursor(
            consumerRef.consumer().group(), consumerRef.memberId(), cursor);
    return new PlannedCommit(
        consumerRef,
        runtimeFor(consumerRef),
        cursor.positions().size(),
        context ->
            context.http().commit(commit, context.topics(), context.bounds(), context.nowMs()),
        Optional.of(commit));
  }

  private PlannedCommit planOffsets(ConsumerRef consumerRef, List<PartitionOffset> offsets) {
    SortedMap<TopicPartition, OffsetToCommit> targets = resolveFor(consumerRef, offsets);
    LogBounds bounds = LeaderOffsets.awaitConfirmed(consumerRef.cluster(), targets.keySet());
    var commit =
        new GroupRequest.CommitOffsets(
            consumerRef.consumer().group(), consumerRef.memberId(), targets);
    return new PlannedCommit(
        consumerRef,
        runtimeFor(consumerRef),
        targets.size(),
        context -> context.http().commit(commit, bounds, context.nowMs()),
        Optional.empty());
  }

  private SortedMap<TopicPartition, OffsetToCommit> resolveFor(
      ConsumerRef consumerRef, List<PartitionOffset> offsets) {
    return LeaderRetry.call(
        consumerRef.cluster(),
        () ->
            resolveTargets(
                offsets, name -> resolveTopic(consumerRef, runtimeFor(consumerRef), name)));
  }

  private CoordinatorRuntime runtimeFor(ConsumerRef consumerRef) {
    return coordinators.runtimeFor(consumerRef.cluster(), consumerRef.consumer().group());
  }

  /**
   * Resolves a topic name. If the name is absent, the consumer must subscribe to exactly one topic,
   * which is returned.
   */
  static Topic resolveTopic(
      ConsumerRef consumerRef, CoordinatorRuntime runtime, Optional<String> name) {
    if (name.isPresent()) {
      return consumerRef.topic(name.get());
    }
    Optional<GroupView> groups = runtime.groups();
    if (groups.isEmpty()) {
      throw CoordinatorErrors.noCoordinator(consumerRef.cluster(), consumerRef.consumer().group())
          .exception();
    }
    List<String> subscribed = consumerRef.subscribedTopics(groups.get());
    if (subscribed.size() != 1) {
      throw ServiceException.invalid(
          "topic", "topic is required unless the consumer subscribes to exactly one topic");
    }
    return consumerRef.topic(subscribed.getFirst());
  }

  /**
   * Validates the offsets and returns them by partition. The first invalid offset fails the entire
   * request, and the error carries its index.
   */
  static SortedMap<TopicPartition, OffsetToCommit> resolveTargets(
      List<PartitionOffset> offsets, Function<Optional<String>, Topic> topicResolver) {
    SortedMap<TopicPartition, OffsetToCommit> targets = new TreeMap<>();
    for (int i = 0; i < offsets.size(); i++) {
      PartitionOffset offset = offsets.get(i);
      try {
        Topic topic = topicResolver.apply(offset.topic());
        validate(topic, offset);
        var target =
            new OffsetToCommit(topic.name(), offset.offset(), offset.metadata().orElse(""));
        if (targets.put(new TopicPartition(topic.id(), offset.partition()), target) != null) {
          throw ServiceException.invalid(
              "partition", "partition " + offset.partition() + " is listed more than once");
        }
      } catch (ServiceException e) {
        throw e.error().atIndex(i).exception();
      }
    }
    return targets;
  }

  private static void validate(Topic topic, PartitionOffset offset) {
    if (offset.offset() < 0) {
      throw ServiceException.invalid("offset", "offset must not be negative");
    }
    int metadataBytes =
        offset.metadata().map(m -> m.getBytes(StandardCharsets.UTF_8).length).orElse(0);
    if (metadataBytes > PartitionOffset.MAX_METADATA_BYTES) {
      throw ServiceException.invalid(
          "metadata", "metadata must be at most " + PartitionOffset.MAX_METADATA_BYTES + " bytes");
    }
    ConsumerLookup.validatePartition(topic, offset.partition());
  }

  static List<Committed> committedOffsets(GroupReply.Committed reply) {
    return reply.offsets().entrySet().stream()
        .map(entry ->
            new Committed(
                entry.getValue().topic(), entry.getKey().partition(), entry.getValue().offset()))
        .sorted(Comparator.comparing(Committed::topic).thenComparingInt(Committed::partition))
        .toList();
  }
}
