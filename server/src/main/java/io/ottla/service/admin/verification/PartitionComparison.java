package io.ottla.service.admin.verification;

import io.ottla.service.admin.verification.ClusterCheck.Damage;
import io.ottla.service.admin.verification.ClusterCheck.PartitionCheck;
import io.ottla.state.partition.PartitionId;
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
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the replicas of one partition or id log, segment by segment. Single-use and not
 * thread-safe.
 *
 * <p>The name of a segment's {@code .log} file contains its base offset and compaction count, and
 * files with the same name have the same contents on all replicas. A segment is therefore compared
 * if every replica has it under the same name, up to the size of the shortest copy. A segment that
 * only some replicas have compacted or trimmed is skipped and counted as not compared.
 *
 * <p>Contents are compared by SHA-256 digest, because replicas may be remote. If only one replica
 * is readable, its segments are still read to detect corruption. Offloaded segments are not read:
 * only the references to their objects are compared.
 */
final class PartitionComparison {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionComparison.class);

  private final String topicName;
  private final PartitionId log;
  private final Map<Integer, SegmentSource> replicas = new LinkedHashMap<>();
  private final Map<Integer, Layout> layouts = new LinkedHashMap<>();
  private final TreeSet<Integer> missingBrokers = new TreeSet<>();
  private final TreeSet<Integer> differingBrokers = new TreeSet<>();
  private final List<Damage> corruptRanges = new ArrayList<>();
  private long startOffset;
  private long endOffset;
  private long comparedOffsets;
  private long comparedBytes;

  /**
   * Creates a comparison of the segments that currently exist.
   *
   * @param replicas all replicas by broker id; a value is empty if that replica is unavailable
   */
  PartitionComparison(
      String topicName, PartitionId log, Map<Integer, Optional<SegmentSource>> replicas) {
    this.topicName = topicName;
    this.log = log;
    this.endOffset = Long.MAX_VALUE;
    replicas.forEach(this::addReplica);
    endOffset = layouts.isEmpty() ? 0 : Math.max(startOffset, endOffset);
  }

  private void addReplica(int broker, Optional<SegmentSource> replica) {
    Optional<Layout> layout = replica.flatMap(source -> layoutOf(broker, source));
    if (layout.isEmpty()) {
      missingBrokers.add(broker);
      return;
    }
    replicas.put(broker, replica.orElseThrow());
    layouts.put(broker, layout.get());
    startOffset = Math.max(startOffset, layout.get().startOffset());
    endOffset = Math.min(endOffset, layout.get().endOffset());
  }

  private Optional<Layout> layoutOf(int broker, SegmentSource replica) {
    try {
      return replica.layout(log.topicId(), log.partition());
    } catch (IOException e) {
      LOG.debug("cannot list segments, skipping replica: topic={} broker={}", topicName, broker, e);
      return Optional.empty();
    }
  }

  /**
   * Compares segments, starting at the given base offset. At least one segment is compared if any
   * remains.
   *
   * @param isExpired returns true once the time limit has expired; checked before each segment
   *     except the first
   * @return the base offset from which to resume; empty if no segments remain
   */
  Optional<Long> run(long fromBaseOffset, BooleanSupplier isExpired) {
    boolean hasCompared = false;
    for (CommonSegment segment : commonSegments()) {
      if (segment.shortest.baseOffset() < fromBaseOffset) {
        continue;
      }
      if (hasCompared && isExpired.getAsBoolean()) {
        return Optional.of(segment.shortest.baseOffset());
      }
      compare(segment);
      hasCompared = true;
    }
    return Optional.empty();
  }

  /** Returns the result for the segments compared so far. */
  PartitionCheck result() {
    return new PartitionCheck(
        topicName,
        log.partition() < 0 ? ~log.partition() : log.partition(),
        new ArrayList<>(new TreeSet<>(layouts.keySet())),
        new ArrayList<>(missingBrokers),
        startOffset,
        endOffset,
        comparedOffsets,
        comparedBytes,
        new ArrayList<>(differingBrokers),
        corruptRanges);
  }

  /**
   * A segment that is present on all replicas.
   *
   * @param shortest the shortest copy of the segment
   * @param nextOffset the end offset of the segment, exclusive
   * @param sizesConsistent false if the segment is closed on all replicas but its sizes differ
   */
  private record CommonSegment(SegmentSummary shortest, long nextOffset, boolean sizesConsistent) {}

  private List<CommonSegment> commonSegments() {
    Map<String, List<SegmentSummary>> byName = new TreeMap<>();
    Map<String, Long> nextOffsets = new HashMap<>();
    Map<String, Integer> closedCounts = new HashMap<>();
    layouts.forEach((broker, layout) -> {
      List<SegmentSummary> segments = layout.segments();
      for (int i = 0; i < segments.size(); i++) {
        SegmentSummary segment = segments.get(i);
        String name = "%020d.%010d".formatted(segment.baseOffset(), segment.compactions());
        boolean isLast = i == segments.size() - 1;
        long nextOffset = isLast ? layout.endOffset() : segments.get(i + 1).baseOffset();
        byName.computeIfAbsent(name, _ -> new ArrayList<>()).add(segment);
        nextOffsets.merge(name, nextOffset, Math::min);
        closedCounts.merge(name, isLast ? 0 : 1, Integer::sum);
      }
    });
    List<CommonSegment> common = new ArrayList<>();
    byName.forEach((name, segments) -> {
      if (segments.size() == layouts.size()) {
        SegmentSummary shortest = shortest(segments);
        boolean isClosed = closedCounts.get(name) == layouts.size();
        boolean sizesEqual =
            segments.stream().allMatch(segment -> segment.sizeBytes() == shortest.sizeBytes());
        common.add(new CommonSegment(shortest, nextOffsets.get(name), sizesEqual || !isClosed));
      }
    });
    return common;
  }

  private static SegmentSummary shortest(List<SegmentSummary> segments) {
    SegmentSummary shortest = segments.getFirst();
    for (SegmentSummary segment : segments) {
      shortest = segment.sizeBytes() < shortest.sizeBytes() ? segment : shortest;
    }
    return shortest;
  }

  private void compare(CommonSegment segment) {
    Map<Integer, SegmentDigest> digests = new LinkedHashMap<>();
    for (int broker : layouts.keySet()) {
      try {
        Optional<SegmentDigest> digest =
            replicas.get(broker).digest(log.topicId(), log.partition(), segment.shortest);
        if (digest.isEmpty()) {
          return; // trimmed or compacted concurrently
        }
        digests.put(broker, digest.get());
      } catch (IOException e) {
        // The broker is stopping, its disk is failing or its node is unreachable. Continue with the
        // other replicas.
        LOG.info("cannot read segment, skipping replica: topic={} broker={}", topicName, broker, e);
        missingBrokers.add(broker);
      }
    }
    if (digests.isEmpty()) {
      return;
    }
    boolean isRemote = digests.values().stream().anyMatch(SegmentDigest::describesObject);
    if (isRemote && !digests.values().stream().allMatch(SegmentDigest::describesObject)) {
      return; // offloaded concurrently
    }
    digests.forEach((broker, digest) ->
        digest.corruptRanges().forEach(range -> corruptRanges.add(toDamage(broker, range))));
    long fromOffset = Math.max(startOffset, segment.shortest.baseOffset());
    comparedOffsets += Math.max(0, Math.min(endOffset, segment.nextOffset) - fromOffset);
    comparedBytes += isRemote ? 0 : segment.shortest.sizeBytes();
    differingBrokers.addAll(
        segment.sizesConsistent || isRemote
            ? outliers(digests, SegmentDigest::sha256)
            : digests.keySet());
  }

  private Damage toDamage(int broker, CorruptRange range) {
    return new Damage(
        broker,
        Path.of(layouts.get(broker).directory(), range.position().fileName()),
        range.position().positionBytes(),
        range.lengthBytes(),
        range.startOffset(),
        range.nextOffset());
  }

  /**
   * Returns the brokers whose digest differs from the majority, or all brokers if there is no
   * majority.
   */
  static <T> Collection<Integer> outliers(Map<Integer, T> digests, Function<T, String> sha256) {
    Map<String, List<Integer>> byDigest = new HashMap<>();
    digests.forEach((broker, digest) ->
        byDigest.computeIfAbsent(sha256.apply(digest), _ -> new ArrayList<>()).add(broker));
    for (List<Integer> matchingBrokers : byDigest.values()) {
      if (2 * matchingBrokers.size() > digests.size()) {
        List<Integer> others = new ArrayList<>(digests.keySet());
        others.removeAll(matchingBrokers);
        return others;
      }
    }
    return digests.keySet();
  }
}
