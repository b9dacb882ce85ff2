package io.ottla.broker.offset;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.coordinate.ConsumerLookup;
import io.ottla.broker.coordinate.ConsumerLookup.FoundConsumer;
import io.ottla.broker.coordinate.CoordinatorRunner;
import io.ottla.broker.coordinate.CoordinatorRunner.DecisionContext;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.coordinate.GroupRefusals;
import io.ottla.broker.coordinate.LeaderBounds;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.offset.CommitRequest.PartitionOffset;
import io.ottla.broker.offset.CommitResult.Committed;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.groups.GroupReply;
import io.ottla.groups.GroupRequest;
import io.ottla.groups.GroupRequest.Target;
import io.ottla.groups.cursor.Cursor;
import io.ottla.groups.decision.Decision;
import io.ottla.groups.decision.LogBounds;
import io.ottla.groups.state.GroupView;
import io.ottla.groups.state.TopicPartition;
import io.ottla.metadata.Topic;
import io.ottla.metrics.Histogram;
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
  public Answer<CommitResult> commit(CommitRequest request) {
    long startNanos = System.nanoTime();
    try {
      return commitNow(request);
    } finally {
      nanos.addSince(startNanos);
    }
  }

  private Answer<CommitResult> commitNow(CommitRequest request) {
    return switch (request) {
      case CommitRequest.ByConsumer asked ->
          plan(asked)
              .then(
                  plan ->
                      plan.runner()
                          .decide(plan.decision())
                          .then(granted -> Answer.ok(plan.result(granted.value()))));
      case CommitRequest.Reset asked -> reset.reset(asked);
    };
  }

  /**
   * A consumer's commit that is checked, and not decided yet.
   *
   * @param partitions the number of partitions that the request names
   */
  public record PlannedCommit(
      FoundConsumer found,
      CoordinatorRunner runner,
      int partitions,
      Function<DecisionContext, Decision<GroupReply.Committed>> decision) {
    public CommitResult result(GroupReply.Committed reply) {
      return new CommitResult(
          OptionalLong.of(found.consumer().id()), found.consumer().group(), committed(reply));
    }
  }

  public Answer<PlannedCommit> plan(CommitRequest.ByConsumer request) {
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

  private Answer<PlannedCommit> planPosition(FoundConsumer found) {
    var commit = new GroupRequest.CommitPosition(found.consumer().group(), found.memberId());
    return Answer.ok(
        new PlannedCommit(
            found,
            runner(found),
            0,
            s -> s.coordinator().commit(commit, s.topics(), s.bounds(), s.nowMs())));
  }

  private Answer<PlannedCommit> planCursor(FoundConsumer found, String text) {
    Optional<Cursor> cursor = Cursor.decode(text);
    if (cursor.isEmpty()) {
      return Answer.refused(Refusal.invalid("cursor", "the cursor is not one that an answer gave"));
    }
    var commit =
        new GroupRequest.CommitCursor(found.consumer().group(), found.memberId(), cursor.get());
    return Answer.ok(
        new PlannedCommit(
            found,
            runner(found),
            cursor.get().places().size(),
            s -> s.coordinator().commit(commit, s.topics(), s.bounds(), s.nowMs())));
  }

  private Answer<PlannedCommit> planOffsets(FoundConsumer found, List<PartitionOffset> offsets) {
    return LeaderWait.in(
            found.cluster(), () -> targets(offsets, name -> topicOf(found, runner(found), name)))
        .then(
            targets -> {
              LogBounds bounds = LeaderBounds.proven(found.cluster(), targets.keySet());
              var commit =
                  new GroupRequest.CommitOffsets(
                      found.consumer().group(), found.memberId(), targets);
              return Answer.ok(
                  new PlannedCommit(
                      found,
                      runner(found),
                      targets.size(),
                      s -> s.coordinator().commit(commit, bounds, s.nowMs())));
            });
  }

  private CoordinatorRunner runner(FoundConsumer found) {
    return coordinators.of(found.cluster(), found.consumer().group());
  }

  /** Returns the named topic, or the only topic that the consumer subscribed to. */
  static Answer<Topic> topicOf(
      FoundConsumer found, CoordinatorRunner runner, Optional<String> name) {
    if (name.isPresent()) {
      return found.topic(name.get());
    }
    Optional<GroupView> groups = runner.groups();
    if (groups.isEmpty()) {
      return Answer.refused(GroupRefusals.noCoordinator(found.cluster(), found.consumer().group()));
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
        : Answer.refused(
            Refusal.invalid("topic", "topic is required: the consumer does not have exactly one"));
  }

  /**
   * Checks the offsets one by one and returns them by partition. The first invalid offset refuses
   * all of them.
   */
  static Answer<SortedMap<TopicPartition, Target>> targets(
      List<PartitionOffset> offsets, Function<Optional<String>, Answer<Topic>> topics) {
    SortedMap<TopicPartition, Target> targets = new TreeMap<>();
    for (int i = 0; i < offsets.size(); i++) {
      PartitionOffset offset = offsets.get(i);
      switch (topics.apply(offset.topic())) {
        case Answer.Refused<Topic>(Refusal refusal) -> {
          return Answer.refused(refusal.atIndex(i));
        }
        case Answer.Ok<Topic>(Topic topic) -> {
          Optional<Refusal> refusal = check(topic, offset);
          String metadata = offset.metadata().orElse("");
          TopicPartition partition = new TopicPartition(topic.id(), offset.partition());
          Target target = new Target(topic.name(), offset.offset(), metadata);
          if (refusal.isEmpty() && targets.put(partition, target) != null) {
            refusal =
                Optional.of(
                    Refusal.invalid(
                        "partition", "partition " + offset.partition() + " is named twice"));
          }
          if (refusal.isPresent()) {
            return Answer.refused(refusal.get().atIndex(i));
          }
        }
      }
    }
    return Answer.ok(targets);
  }

  private static Optional<Refusal> check(Topic topic, PartitionOffset offset) {
    if (offset.offset() < 0) {
      return Optional.of(Refusal.invalid("offset", "offset must be 0 or more"));
    }
    int metadataBytes =
        offset.metadata().map(m -> m.getBytes(StandardCharsets.UTF_8).length).orElse(0);
    return metadataBytes > PartitionOffset.MAX_METADATA_BYTES
        ? Optional.of(
            Refusal.invalid(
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
