package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Done;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.host.Cluster;
import io.ottla.broker.host.Deployment;
import io.ottla.log.batch.Compression;
import io.ottla.metadata.CleanupPolicy;
import io.ottla.metadata.MetadataCommand;
import io.ottla.metadata.MetadataResult;
import io.ottla.metadata.TimestampType;
import io.ottla.metadata.Topic;
import io.ottla.metadata.TopicConfig;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Changes settings of a topic, or gives it more partitions. Thread-safe. */
public final class AlterTopic {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Deployment deployment;

  /**
   * The changes under way, by topic. A command has all settings of its topic, so it would undo a
   * change that was decided after it was planned. That is why changes of a topic take turns.
   */
  private final Map<UUID, CompletableFuture<Done>> underWay = new ConcurrentHashMap<>();

  public AlterTopic(Deployment deployment) {
    this.deployment = deployment;
  }

  /** A request to change a topic; absent settings stay unchanged. */
  public record Request(
      Optional<String> cluster,
      String name,
      OptionalInt partitions,
      OptionalDouble retentionHours,
      OptionalLong retentionBytes,
      OptionalLong segmentBytes,
      Optional<Compression> compression,
      Optional<CleanupPolicy> cleanupPolicy,
      OptionalInt maxRecordBytes,
      Optional<TimestampType> timestampType) {

    /** Returns a request that only gives the topic more partitions. */
    public static Request toPartitions(Optional<String> cluster, String name, int partitions) {
      return new Request(
          cluster,
          name,
          OptionalInt.of(partitions),
          OptionalDouble.empty(),
          OptionalLong.empty(),
          OptionalLong.empty(),
          Optional.empty(),
          Optional.empty(),
          OptionalInt.empty(),
          Optional.empty());
    }
  }

  /** The settings and partitions that the topic is to get. */
  private record Change(Cluster cluster, Topic topic, TopicConfig config, int partitions) {}

  /**
   * Changes the topic. After {@code NOT_COMMITTED} or {@code NOT_READY}, the change may have been
   * made; after any other refusal, nothing has changed.
   */
  public Answer<TopicDescription> alter(Request request) {
    while (true) {
      Answer<Change> planned = planned(request);
      if (!(planned instanceof Answer.Ok<Change>(Change change))) {
        return planned.then(AlterTopic::submit);
      }
      UUID topic = change.topic().id();
      var turn = new CompletableFuture<Done>();
      CompletableFuture<Done> other = underWay.putIfAbsent(topic, turn);
      if (other == null) {
        try {
          return planned(request).then(AlterTopic::submit);
        } finally {
          underWay.remove(topic);
          turn.complete(Done.DONE);
        }
      }
      other.join();
    }
  }

  /** Returns the refusal that {@link #alter} would give before it changes anything, if any. */
  public Answer<Done> check(Request request) {
    return planned(request).then(change -> Answer.ok(Done.DONE));
  }

  private Answer<Change> planned(Request request) {
    Optional<Refusal> badName = TopicRules.nameRefusal(request.name());
    if (badName.isPresent()) {
      return Answer.refused(badName.get());
    }
    return deployment
        .readyTopic(request.cluster(), request.name())
        .then(found -> planned(found.cluster(), found.topic(), request));
  }

  private Answer<Change> planned(Cluster cluster, Topic topic, Request request) {
    TopicConfig before = topic.config();
    TopicConfig config =
        new TopicConfig(
            request.retentionHours().orElse(before.retentionHours()),
            request.retentionBytes().orElse(before.retentionBytes()),
            request.segmentBytes().orElse(before.segmentBytes()),
            request.compression().orElse(before.compression()),
            request.cleanupPolicy().orElse(before.cleanupPolicy()),
            request.maxRecordBytes().orElse(before.maxRecordBytes()),
            request.timestampType().orElse(before.timestampType()));
    int partitions = request.partitions().orElse(topic.partitions());
    Optional<Refusal> badPartitions =
        partitions == topic.partitions()
            ? Optional.empty()
            : TopicRules.partitionsRefusal(partitions, deployment.mostTopicPartitions());
    Optional<Refusal> bad =
        badPartitions
            .or(() -> TopicRules.configRefusal(config))
            .or(() -> request.compression().flatMap(TopicRules::codecRefusal));
    if (bad.isPresent()) {
      return Answer.refused(bad.get());
    }
    Optional<String> shortage = cluster.shortage();
    if (partitions > topic.partitions() && shortage.isPresent()) {
      return Answer.refused(Refusal.diskFull(shortage.get()));
    }
    return Answer.ok(new Change(cluster, topic, config, partitions));
  }

  private static Answer<TopicDescription> submit(Change change) {
    Cluster cluster = change.cluster();
    Topic topic = change.topic();
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    return cluster
        .submit(
            new MetadataCommand.AlterTopic(
                topic.id(),
                change.config(),
                change.partitions(),
                topic.groupOfPartition().getFirst()),
            TIMEOUT)
        .then(
            result ->
                switch (result) {
                  case MetadataResult.TopicAltered altered ->
                      PartitionChanges.awaitConfigured(cluster, altered.topic(), deadlineNanos)
                          .then(served -> Answer.ok(TopicDescriptions.of(cluster, served)));
                  case MetadataResult.PartitionsShrink shrink ->
                      Answer.refused(
                          Refusal.of(
                                  RefusalCode.PARTITIONS_CANNOT_SHRINK,
                                  "topic "
                                      + topic.name()
                                      + " has "
                                      + shrink.current()
                                      + " partitions; it can only get more")
                              .inField("partitions"));
                  case MetadataResult.TopicUnknown unknown ->
                      Answer.refused(
                          RefusalCode.TOPIC_NOT_FOUND,
                          "topic " + topic.name() + " was deleted meanwhile");
                  case MetadataResult other ->
                      throw new IllegalStateException("alter topic gave " + other);
                });
  }
}
