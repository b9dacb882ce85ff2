package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.metrics.Histogram;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.CommitResult.Committed;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.DecisionContext;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupReply;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.cursor.Cursor;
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
  private final ConsumerLookup consumers;
  private final GroupCoordinators coordinators;
  private final ResetOffsets reset;
  private final Histogram nanos;

  public CommitOffsets(TopicDirectory directory, GroupCoordinators coordinators) {
    this(directory, coordinators, Histogram.ofNanos());
  }

  private CommitOffsets(TopicDirectory directory, GroupCoordinators coordinators, Histogram nanos) {
    this.nanos = nanos;
    this.consumers = new ConsumerLookup(directory);
    this.coordinators = coordinators;
    this.reset = new ResetOffsets(directory, coordinators);
  }

  /**
   * Returns the same use case for a caller who finds topics in this directory. Both share all
   * state.
   */
  public CommitOffsets with(TopicDirectory other) {
    return new CommitOffsets(other, coordinators, nanos);
  }

  /** Returns the times that commits took, in nanoseconds. */
  public Histogram nanos() {
    return nanos;
  }

  /** Commits offsets. A commit that is answered is on the disks of a majority. */
  public ServiceResult<CommitResult> commit(CommitRequest request) {
    long startNanos = System.nanoTime();
    try {
      return commitNow(request);
    } finally {
      nanos.addSince(startNanos);
    }
  }

  private ServiceResult<CommitResult> commitNow(CommitRequest request) {
    return switch (request) {
      case CommitRequest.ByConsumer asked -> plan(asked).then(CommitOffsets::execute);
      case CommitRequest.Reset asked -> reset.reset(asked);
    };
  }

  private static ServiceResult<CommitResult> execute(PlannedCommit plan) {
    return plan.runner().decide(plan.decision()).map(granted -> plan.result(granted.value()));
  }

  /**
   * A consumer's commit that is checked, and not decided yet.
   *
   * @param partitions the number of partitions that the request names
   */
  public record PlannedCommit(
      FoundConsumer found,
      CoordinatorRuntime runner,
      int partitions,
      Function<DecisionContext, Decision<GroupReply.Committed>> decision) {
    public CommitResult result(GroupReply.Committed reply) {
      return new CommitResult(
          OptionalLong.of(found.consumer().id()), found.consumer().group(), committed(reply));
    }
  }

  public ServiceResult<PlannedCommit> plan(CommitRequest.ByConsumer request) {
    return consumers
        .find(request.consumerId())
        .then(
            found ->
                switch (request) {
                  case CommitRequest.Position _ -> planPosition(found);
                  case CommitRequest.UpToCursor(_, String cursor) -> planCursor(found, cursor);
                  case CommitRequest.Offsets(_, List<PartitionOffset> offsets) ->
                      planOffsets(found, offsets);
                });
  }

  private ServiceResult<PlannedCommit> planPosition(FoundConsumer found) {
    var commit = new GroupRequest.CommitPosition(found.consumer().group(), found.memberId());
    return ServiceResult.ok(
        new PlannedCommit(
            found,
            runner(found),
            0,
            s -> s.coordinator().commit(commit, s.topics(), s.bounds(), s.nowMs())));
  }

  private ServiceResult<PlannedCommit> planCursor(FoundConsumer found, String text) {
    Optional<Cursor> cursor = Cursor.decode(text);
    if (cursor.isEmpty()) {
      return ServiceResult.rejected(
          ServiceError.invalid("cursor", "the cursor is not one that an answer gave"));
    }
    var commit =
        new GroupRequest.CommitCursor(found.consumer().group(), found.memberId(), cursor.get());
    return ServiceResult.ok(
        new PlannedCommit(
            found,
            runner(found),
            cursor.get().positions().size(),
            s -> s.coordinator().commit(commit, s.topics(), s.bounds(), s.nowMs())));
  }

  private ServiceResult<PlannedCommit> planOffsets(
      FoundConsumer found, List<PartitionOffset> offsets) {
    return LeaderRetry.call(
            found.cluster(), () -> targets(offsets, name -> topicOf(found, runner(found), name)))
        .then(
            targets -> {
              LogBounds bounds = LeaderOffsets.awaitConfirmed(found.cluster(), targets.keySet());
              var commit =
                  new GroupRequest.CommitOffsets(
                      found.consumer().group(), found.memberId(), targets);
              return ServiceResult.ok(
                  new PlannedCommit(
                      found,
                      runner(found),
                      targets.size(),
                      s -> s.coordinator().commit(commit, bounds, s.nowMs())));
            });
  }

  private CoordinatorRuntime runner(FoundConsumer found) {
    return coordinators.of(found.cluster(), found.consumer().group());
  }

  /** Returns the named topic, or the only topic that the consumer subscribed to. */
  static ServiceResult<Topic> topicOf(
      FoundConsumer found, CoordinatorRuntime runner, Optional<String> name) {
    if (name.isPresent()) {
      return found.topic(name.get());
    }
    Optional<GroupView> groups = runner.groups();
    if (groups.isEmpty()) {
      return ServiceResult.rejected(
          CoordinatorErrors.noCoordinator(found.cluster(), found.consumer().group()));
    }
    List<String> subscribed =
        groups
            .get()
            .group(found.consumer().group())
            .flatMap(group -> group.member(found.memberId()))
            .map(member -> member.subscription().topics())
            .orElse(List.of());
    return subscribed.size() == 1
        ? found.topic(subscribed.getFirst())
        : ServiceResult.rejected(
            ServiceError.invalid(
                "topic", "topic is required: the consumer does not have exactly one"));
  }

  /**
   * Checks the offsets one by one and returns them by partition. The first invalid offset refuses
   * all of them.
   */
  static ServiceResult<SortedMap<TopicPartition, OffsetToCommit>> targets(
      List<PartitionOffset> offsets, Function<Optional<String>, ServiceResult<Topic>> topics) {
    SortedMap<TopicPartition, OffsetToCommit> targets = new TreeMap<>();
    for (int i = 0; i < offsets.size(); i++) {
      PartitionOffset offset = offsets.get(i);
      switch (topics.apply(offset.topic())) {
        case ServiceResult.Rejected<Topic>(ServiceError refusal) -> {
          return ServiceResult.rejected(refusal.atIndex(i));
        }
        case ServiceResult.Ok<Topic>(Topic topic) -> {
          Optional<ServiceError> refusal = check(topic, offset);
          String metadata = offset.metadata().orElse("");
          TopicPartition partition = new TopicPartition(topic.id(), offset.partition());
          OffsetToCommit target = new OffsetToCommit(topic.name(), offset.offset(), metadata);
          if (refusal.isEmpty() && targets.put(partition, target) != null) {
            refusal =
                Optional.of(
                    ServiceError.invalid(
                        "partition", "partition " + offset.partition() + " is named twice"));
          }
          if (refusal.isPresent()) {
            return ServiceResult.rejected(refusal.get().atIndex(i));
          }
        }
      }
    }
    return ServiceResult.ok(targets);
  }

  private static Optional<ServiceError> check(Topic topic, PartitionOffset offset) {
    if (offset.offset() < 0) {
      return Optional.of(ServiceError.invalid("offset", "offset must be 0 or more"));
    }
    int metadataBytes =
        offset.metadata().map(m -> m.getBytes(StandardCharsets.UTF_8).length).orElse(0);
    return metadataBytes > PartitionOffset.MAX_METADATA_BYTES
        ? Optional.of(
            ServiceError.invalid(
                "metadata",
                "metadata must have at most " + PartitionOffset.MAX_METADATA_BYTES + " bytes"))
        : ConsumerLookup.outOfRange(topic, offset.partition());
  }

  static List<Committed> committed(GroupReply.Committed reply) {
    return reply.offsets().entrySet().stream()
        .map(
            entry ->
                new Committed(
                    entry.getValue().topic(),
                    entry.getKey().partition(),
                    entry.getValue().offset()))
        .sorted(Comparator.comparing(Committed::topic).thenComparingInt(Committed::partition))
        .toList();
  }
}
