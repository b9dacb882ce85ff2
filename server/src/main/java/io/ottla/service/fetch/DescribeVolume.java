package io.ottla.service.fetch;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.api.TopicDirectory.TopicRef;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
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
 * Counts the events of a topic by their time. It reads time indexes and headers of batches, but no
 * events, so the counts are not quite exact. Thread-safe.
 */
public final class DescribeVolume {
  /** The number of look-ups in files for one answer, beside those of each partition's ends. */
  private static final int MOST_LOOK_UPS = 4_000;

  /** The length of the time that is shown if a topic has no events before its end. */
  private static final long EMPTY_MS = Duration.ofHours(1).toMillis();

  private final TopicDirectory directory;
  private final InstantSource clock;

  /** Creates the use case for a caller who sees what this directory covers. */
  public DescribeVolume(TopicDirectory directory, InstantSource clock) {
    this.directory = directory;
    this.clock = clock;
  }

  /** Returns the counts. Waits a few seconds for a partition that no replica can answer for now. */
  public ServiceResult<Volume> describe(VolumeRequest request) {
    return directory
        .topic(request.cluster(), request.topic())
        .then(
            found -> {
              Optional<ServiceError> refusal =
                  request.partition().isPresent()
                      ? ConsumerLookup.outOfRange(found.topic(), request.partition().getAsInt())
                      : Optional.empty();
              return refusal.isPresent()
                  ? ServiceResult.rejected(refusal.get())
                  : LeaderRetry.call(found.cluster(), () -> describe(found, request));
            });
  }

  /** A partition, and a replica that answers for it. */
  private record CountedPartition(int partition, PartitionReader reader) {}

  private ServiceResult<Volume> describe(TopicRef found, VolumeRequest request) {
    Topic topic = found.topic();
    List<CountedPartition> sources = new ArrayList<>();
    int[] wanted =
        request.partition().isPresent()
            ? new int[] {request.partition().getAsInt()}
            : IntStream.range(0, topic.partitions()).toArray();
    for (int partition : wanted) {
      int group = topic.groupOfPartition().get(partition);
      Optional<PartitionReader> reader = found.cluster().dataGroup(group).anyReader();
      if (reader.isEmpty()) {
        return noLeader(topic, partition);
      }
      sources.add(new CountedPartition(partition, reader.get()));
    }
    long untilMs = timeOf(request.until(), topic, sources).orElse(clock.millis() + 1);
    long sinceMs = timeOf(request.since(), topic, sources).orElse(untilMs - EMPTY_MS);
    if (sinceMs >= untilMs && request.since() instanceof StartFrom.Earliest) {
      sinceMs = untilMs - EMPTY_MS; // all events are younger
    }
    if (sinceMs >= untilMs) {
      return ServiceResult.rejected(
          ServiceError.of(
                  ErrorCode.INVALID_REQUEST,
                  "\"since\" must be before \"until\": they are %d and %d"
                      .formatted(sinceMs, untilMs))
              .inField("since"));
    }
    return count(topic, sources, new Buckets(sinceMs, untilMs, request.buckets()));
  }

  private static <T> ServiceResult<T> noLeader(Topic topic, int partition) {
    return ServiceResult.rejected(
        CoordinatorErrors.noLeader("partition " + partition + " of topic " + topic.name()));
  }

  /** Returns the time that is meant; empty if it depends on events and there are none. */
  private OptionalLong timeOf(StartFrom from, Topic topic, List<CountedPartition> sources) {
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

  private static OptionalLong firstTimestampMs(CountedPartition source, Topic topic) {
    try {
      return source.reader.firstTimestampMs(topic.id(), source.partition, 0);
    } catch (IOException e) {
      return OptionalLong.empty(); // the replica stops: counting will fail and be tried again
    }
  }

  /** The borders of buckets. */
  private record Buckets(long sinceMs, long untilMs, long bucketMs) {
    /** Divides a time into at most this number of buckets, of whole milliseconds. */
    Buckets(long sinceMs, long untilMs, int most) {
      this(sinceMs, untilMs, Math.ceilDiv(untilMs - sinceMs, (long) most));
    }

    long[] borders() {
      int count = Math.toIntExact(Math.ceilDiv(untilMs - sinceMs, bucketMs));
      long[] borders = new long[count + 1];
      Arrays.setAll(borders, i -> Math.min(untilMs, sinceMs + i * bucketMs));
      return borders;
    }
  }

  private static ServiceResult<Volume> count(
      Topic topic, List<CountedPartition> sources, Buckets buckets) {
    long[] borders = buckets.borders();
    long[] counts = new long[borders.length - 1];
    for (CountedPartition source : sources) {
      Optional<long[]> offsets;
      try {
        offsets =
            new OffsetCurve(
                    timeMs -> source.reader.approximateOffset(topic.id(), source.partition, timeMs),
                    borders)
                .offsets(MOST_LOOK_UPS / sources.size());
      } catch (IOException e) {
        offsets = Optional.empty();
      }
      if (offsets.isEmpty()) {
        return noLeader(topic, source.partition);
      }
      for (int i = 0; i < counts.length; i++) {
        counts[i] += offsets.get()[i + 1] - offsets.get()[i];
      }
    }
    return ServiceResult.ok(
        new Volume(
            topic.name(),
            buckets.sinceMs,
            buckets.untilMs,
            buckets.bucketMs,
            Arrays.stream(counts).boxed().toList()));
  }
}
