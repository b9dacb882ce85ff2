package io.ottla.service.admin.verification;

import io.ottla.service.admin.verification.ClusterCheck.Damage;
import io.ottla.service.admin.verification.ClusterCheck.PartitionCheck;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.SegmentSource;
import io.ottla.state.partition.SegmentSource.Layout;
import io.ottla.storage.segment.CorruptRange;
import io.ottla.storage.segment.SegmentDigest;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the replicas of one partition, segment by segment. Used once, by one thread.
 *
 * <h2>What is compared</h2>
 *
 * The name of a segment's {@code .log} file holds its base offset and its number of compactions.
 * Files of the same name have the same bytes on all replicas. So a segment is compared if all
 * replicas have it under the same name, up to the size of the shortest file. A segment that only
 * some replicas have compacted or trimmed is skipped and counts as not compared. Bytes are compared
 * by their SHA-256, as other replicas may be on distant machines. If only one replica can be read,
 * its segments are still read in order to find damage.
 */
final class PartitionComparison {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionComparison.class);

  private final Topic topic;
  private final int partition;
  private final Map<Integer, SegmentSource> replicas = new LinkedHashMap<>();
  private final Map<Integer, Layout> layouts = new LinkedHashMap<>();
  private final TreeSet<Integer> missing = new TreeSet<>();
  private final TreeSet<Integer> differing = new TreeSet<>();
  private final List<Damage> damaged = new ArrayList<>();
  private long startOffset;
  private long endOffset;
  private long comparedOffsets;
  private long bytes;

  /**
   * Creates a comparison of the segments that exist now.
   *
   * @param replicas all replicas by broker id; empty if a replica cannot be read
   */
  PartitionComparison(Topic topic, int partition, Map<Integer, Optional<SegmentSource>> replicas) {
    this.topic = topic;
    this.partition = partition;
    this.endOffset = Long.MAX_VALUE;
    replicas.forEach(this::add);
    endOffset = layouts.isEmpty() ? 0 : Math.max(startOffset, endOffset);
  }

  private void add(int broker, Optional<SegmentSource> replica) {
    Optional<Layout> layout = replica.flatMap(each -> layoutOf(broker, each));
    if (layout.isEmpty()) {
      missing.add(broker);
      return;
    }
    replicas.put(broker, replica.orElseThrow());
    layouts.put(broker, layout.get());
    startOffset = Math.max(startOffset, layout.get().startOffset());
    endOffset = Math.min(endOffset, layout.get().endOffset());
  }

  private Optional<Layout> layoutOf(int broker, SegmentSource replica) {
    try {
      return replica.layout(topic.id(), partition);
    } catch (IOException e) {
      LOG.debug("not compared: topic={} broker={}", topic.name(), broker, e);
      return Optional.empty();
    }
  }

  /**
   * Compares segments from a base offset on, at least one if there is one.
   *
   * @param isOver returns whether the time is over; asked before each segment except the first
   * @return the base offset of the next segment; empty if all segments are done
   */
  Optional<Long> run(long fromBaseOffset, BooleanSupplier isOver) {
    boolean hasOne = false;
    for (Shared shared : shared()) {
      if (shared.upTo.baseOffset() < fromBaseOffset) {
        continue;
      }
      if (hasOne && isOver.getAsBoolean()) {
        return Optional.of(shared.upTo.baseOffset());
      }
      compare(shared);
      hasOne = true;
    }
    return Optional.empty();
  }

  /** Returns the findings so far. */
  PartitionCheck result() {
    return new PartitionCheck(
        topic.name(),
        partition,
        new ArrayList<>(new TreeSet<>(layouts.keySet())),
        new ArrayList<>(missing),
        startOffset,
        endOffset,
        comparedOffsets,
        bytes,
        new ArrayList<>(differing),
        damaged);
  }

  /**
   * A segment that all replicas have.
   *
   * @param upTo the shortest replica of the segment
   * @param nextOffset the offset at which the segment ends
   * @param sizesFit false if the segment is closed on all replicas but its sizes differ
   */
  private record Shared(SegmentSummary upTo, long nextOffset, boolean sizesFit) {}

  private List<Shared> shared() {
    Map<String, List<SegmentSummary>> byName = new TreeMap<>();
    Map<String, Long> nextOffsets = new HashMap<>();
    Map<String, Integer> closed = new HashMap<>();
    layouts.forEach(
        (broker, layout) -> {
          List<SegmentSummary> segments = layout.segments();
          for (int i = 0; i < segments.size(); i++) {
            SegmentSummary segment = segments.get(i);
            String name = "%020d.%010d".formatted(segment.baseOffset(), segment.compactions());
            boolean isLast = i == segments.size() - 1;
            long next = isLast ? layout.endOffset() : segments.get(i + 1).baseOffset();
            byName.computeIfAbsent(name, _ -> new ArrayList<>()).add(segment);
            nextOffsets.merge(name, next, Math::min);
            closed.merge(name, isLast ? 0 : 1, Integer::sum);
          }
        });
    List<Shared> shared = new ArrayList<>();
    byName.forEach(
        (name, segments) -> {
          if (segments.size() == layouts.size()) {
            SegmentSummary shortest = shortest(segments);
            boolean isClosed = closed.get(name) == layouts.size();
            boolean isEven =
                segments.stream().allMatch(each -> each.sizeBytes() == shortest.sizeBytes());
            shared.add(new Shared(shortest, nextOffsets.get(name), isEven || !isClosed));
          }
        });
    return shared;
  }

  private static SegmentSummary shortest(List<SegmentSummary> segments) {
    SegmentSummary shortest = segments.getFirst();
    for (SegmentSummary segment : segments) {
      shortest = segment.sizeBytes() < shortest.sizeBytes() ? segment : shortest;
    }
    return shortest;
  }

  private void compare(Shared shared) {
    Map<Integer, SegmentDigest> digests = new LinkedHashMap<>();
    for (int broker : layouts.keySet()) {
      try {
        Optional<SegmentDigest> digest =
            replicas.get(broker).digest(topic.id(), partition, shared.upTo);
        if (digest.isEmpty()) {
          return; // trimmed or compacted meanwhile
        }
        digests.put(broker, digest.get());
      } catch (IOException e) {
        // The broker is stopping, its disk fails, or its node is away: compares the other replicas.
        LOG.info("not compared: topic={} broker={}", topic.name(), broker, e);
        missing.add(broker);
      }
    }
    if (digests.isEmpty()) {
      return;
    }
    digests.forEach(
        (broker, digest) ->
            digest.corruptRanges().forEach(range -> damaged.add(damage(broker, range))));
    long from = Math.max(startOffset, shared.upTo.baseOffset());
    comparedOffsets += Math.max(0, Math.min(endOffset, shared.nextOffset) - from);
    bytes += shared.upTo.sizeBytes();
    differing.addAll(shared.sizesFit ? odd(digests) : digests.keySet());
  }

  private Damage damage(int broker, CorruptRange range) {
    return new Damage(
        broker,
        Path.of(layouts.get(broker).directory(), range.position().fileName()),
        range.position().positionBytes(),
        range.lengthBytes(),
        range.startOffset(),
        range.nextOffset());
  }

  /**
   * Returns the brokers whose bytes differ from those of the majority; all brokers if there is
   * none.
   */
  private static Collection<Integer> odd(Map<Integer, SegmentDigest> digests) {
    Map<String, List<Integer>> byDigest = new HashMap<>();
    digests.forEach(
        (broker, digest) ->
            byDigest.computeIfAbsent(digest.sha256(), _ -> new ArrayList<>()).add(broker));
    for (List<Integer> same : byDigest.values()) {
      if (2 * same.size() > digests.size()) {
        List<Integer> others = new ArrayList<>(digests.keySet());
        others.removeAll(same);
        return others;
      }
    }
    return digests.keySet();
  }
}
