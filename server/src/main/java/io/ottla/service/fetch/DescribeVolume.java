package io.ottla.service.fetch;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * Builds a histogram of a topic's events over time. The counts are approximate, because timestamps
 * are sampled, and the offsets of aborted and compacted records are included. Thread-safe.
 */
public final class DescribeVolume {
  /**
   * Maximum number of sampled offsets per request, excluding the initial ones of each partition.
   */
  private static final int MAX_LOOKUPS = 4_000;

  /**
   * Length of the time range that is used if the topic has no events before the requested end time.
   */
  private static final long DEFAULT_RANGE_MS = Duration.ofHours(1).toMillis();

  private final TopicResolver resolver;
  private final InstantSource clock;

  /** Creates the service for one principal, whose permissions are enforced by the resolver. */
  public DescribeVolume(TopicResolver resolver, InstantSource clock) {
    this.resolver = resolver;
    this.clock = clock;
  }

  /** Returns the histogram. Retries for a few seconds if a partition has no available replica. */
  public Volume describe(VolumeRequest request) {
    TopicRef topicRef = resolver.topic(request.cluster(), request.topic());
    request
        .partition()
        .ifPresent(partition -> ConsumerLookup.validatePartition(topicRef.topic(), partition));
    return LeaderRetry.call(topicRef.cluster(), () -> describe(topicRef, request));
  }

  /** A partition and the replica to read it from. */
  private record PartitionSource(int partition, PartitionReader reader) {}

  private Volume describe(TopicRef topicRef, VolumeRequest request) {
    Topic topic = topicRef.topic();
    List<PartitionSource> sources = new ArrayList<>();
    int[] partitions =
        request.partition().isPresent()
            ? new int[] {request.partition().getAsInt()}
            : IntStream.range(0, topic.partitions()).toArray();
    for (int partition : partitions) {
      DataGroup group = topicRef.cluster().dataGroup(topic.groupOfPartition().get(partition));
      Optional<PartitionReader> reader = group.anyReader();
      if (reader.isEmpty()) {
        throw group.readBarrierError().orElse(noLeader(topic, partition)).exception();
      }
      sources.add(new PartitionSource(partition, reader.get()));
    }
    long untilMs = resolveTimestamp(request.until(), topic, sources).orElse(clock.millis() + 1);
    long sinceMs =
        resolveTimestamp(request.since(), topic, sources).orElse(untilMs - DEFAULT_RANGE_MS);
    if (sinceMs >= untilMs && request.since() instanceof StartFrom.Earliest) {
      sinceMs = untilMs - DEFAULT_RANGE_MS; // all events are after the end time
    }
    if (sinceMs >= untilMs) {
      throw ServiceException.invalid(
          "since", "\"since\" must be before \"until\": got %d and %d".formatted(sinceMs, untilMs));
    }
    return countEvents(topic, sources, new Buckets(sinceMs, untilMs, request.buckets()));
  }

  private static ServiceError noLeader(Topic topic, int partition) {
    return CoordinatorErrors.noLeader("partition " + partition + " of topic " + topic.name());
  }

  /**
   * Resolves a range bound to epoch milliseconds. Returns empty for {@code Earliest} if there are
   * no events.
   */
  private OptionalLong resolveTimestamp(
      StartFrom from, Topic topic, List<PartitionSource> sources) {
    return switch (from) {
      case StartFrom.At(long timestampMs) -> OptionalLong.of(timestampMs);
      case StartFrom.Latest() -> OptionalLong.of(clock.millis() + 1);
      case StartFrom.Earliest() ->
          sources.stream()
              .map(source -> firstTimestampMs(source, topic))
              .flatMapToLong(OptionalLong::stream)
              .min();
    };
  }

  private static OptionalLong firstTimestampMs(PartitionSource source, Topic topic) {
    try {
      return source.reader.firstTimestampMs(topic.id(), source.partition, 0);
    } catch (IOException e) {
      throw toError(e, topic, source).exception();
    }
  }

  private static ServiceError toError(IOException failure, Topic topic, PartitionSource source) {
    return failure instanceof LeaderCallException call
        ? call.error()
        : noLeader(topic, source.partition);
  }

  /** The time range {@code [sinceMs, untilMs)}, divided into buckets. */
  private record Buckets(long sinceMs, long untilMs, long bucketMs) {
    /**
     * Divides a range into at most {@code maxBuckets} buckets, rounding the bucket width up to a
     * millisecond.
     */
    Buckets(long sinceMs, long untilMs, int maxBuckets) {
      this(sinceMs, untilMs, Math.ceilDiv(untilMs - sinceMs, (long) maxBuckets));
    }

    List<Long> boundaries() {
      int count = Math.toIntExact(Math.ceilDiv(untilMs - sinceMs, bucketMs));
      return IntStream.rangeClosed(0, count)
          .mapToObj(i -> Math.min(untilMs, sinceMs + i * bucketMs))
          .toList();
    }
  }

  private static Volume countEvents(Topic topic, List<PartitionSource> sources, Buckets buckets) {
    List<Long> boundaries = buckets.boundaries();
    long[] counts = new long[boundaries.size() - 1];
    for (PartitionSource source : sources) {
      Optional<List<Long>> histogram;
      try {
        histogram =
            source.reader.histogram(
                topic.id(), source.partition, boundaries, MAX_LOOKUPS / sources.size());
      } catch (IOException e) {
        throw toError(e, topic, source).exception();
      }
      if (histogram.isEmpty()) {
        throw noLeader(topic, source.partition).exception();
      }
      for (int i = 0; i < counts.length; i++) {
        counts[i] += histogram.get().get(i);
      }
    }
    return new Volume(
        topic.name(),
        buckets.sinceMs,
        buckets.untilMs,
        buckets.bucketMs,
        Arrays.stream(counts).boxed().toList());
  }
}
