package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.replication.api.Entry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The parts that a data group owes to others, and how far it has kept their promises. The apply
 * thread changes it; any thread may read it.
 *
 * <p>Always true: a part is owed until its group has applied it. A group gets a home's parts in the
 * order of their numbers, and skips what it has had. So each part is applied exactly once.
 */
public final class TransactionOutbox {
  private final SortedMap<Integer, NavigableMap<PartNumber, OwedPart>> owed = new TreeMap<>();
  private final SortedMap<Integer, PartNumber> keptByHome = new TreeMap<>();
  private PartNumber newest = PartNumber.NONE;
  private long owedBytes;
  private int passedOn;

  /**
   * The commands of a promise for one data group.
   *
   * @param groups the number of the cluster's data groups when the group was chosen. A later split
   *     may have given its partitions away
   * @param commands the payload of an entry
   */
  public record PromisedPart(
      @JsonProperty("group") int group,
      @JsonProperty("groups") int groups,
      @JsonProperty("commands") ByteBuffer commands) {
    /** The number of groups for a part that no split concerns. */
    public static final int ANY_GROUPS = Integer.MAX_VALUE;

    private static final int OVERHEAD_BYTES = 512;

    /** Returns an upper bound of the part's size, in an entry and on the heap. */
    public int sizeBytes() {
      return commands.remaining() + OVERHEAD_BYTES;
    }
  }

  /** The place of a part in its home's journal. An index alone comes again after a recovery. */
  public record PartNumber(
      @JsonProperty("term") long term,
      @JsonProperty("index") long index,
      @JsonProperty("place") int place)
      implements Comparable<PartNumber> {
    public static final PartNumber NONE = new PartNumber(-1, -1, 0);
    private static final Comparator<PartNumber> ORDER =
        Comparator.comparingLong(PartNumber::term)
            .thenComparingLong(PartNumber::index)
            .thenComparingInt(PartNumber::place);

    @Override
    public int compareTo(PartNumber other) {
      return ORDER.compare(this, other);
    }
  }

  /**
   * A part that is owed since this entry time. A parent has {@code passedOn} what came for the
   * partitions of its children.
   */
  public record OwedPart(
      @JsonProperty("number") PartNumber number,
      @JsonProperty("sinceMs") long sinceMs,
      @JsonProperty("passedOn") boolean passedOn,
      @JsonProperty("part") PromisedPart part) {}

  public record SavedPromises(
      @JsonProperty("owed") List<OwedPart> owed,
      @JsonProperty("keptByHome") SortedMap<Integer, PartNumber> keptByHome) {}

  public synchronized void owe(PromisedPart part, Entry entry, boolean isPassedOn) {
    newest =
        new PartNumber(
            entry.term(), entry.index(), newest.index() == entry.index() ? newest.place() + 1 : 0);
    add(new OwedPart(newest, entry.appendTimeMs(), isPassedOn, part));
  }

  private void add(OwedPart one) {
    owed.computeIfAbsent(one.part().group(), _ -> new TreeMap<>()).put(one.number(), one);
    count(one, 1);
  }

  private void count(OwedPart one, int sign) {
    owedBytes += (long) sign * one.part().sizeBytes();
    passedOn += one.passedOn() ? sign : 0;
  }

  public synchronized void strike(int group, PartNumber upTo) {
    owed.computeIfPresent(
        group,
        (_, parts) -> {
          parts.headMap(upTo, true).values().forEach(one -> count(one, -1));
          parts.headMap(upTo, true).clear();
          return parts.isEmpty() ? null : parts;
        });
  }

  /** Notes that this group applies a part now. Returns false if it has done so before. */
  public synchronized boolean keeps(int home, PartNumber number) {
    boolean isNew = number.compareTo(keptByHome.getOrDefault(home, PartNumber.NONE)) > 0;
    if (isNew) {
      keptByHome.put(home, number);
    }
    return isNew;
  }

  /**
   * Returns the oldest parts for a group behind a number. Only the first one may exceed {@code
   * maxBytes}.
   */
  public synchronized List<OwedPart> owedTo(int group, PartNumber after, int maxBytes) {
    List<OwedPart> parts = new ArrayList<>();
    int sizeBytes = 0;
    for (OwedPart one :
        owed.getOrDefault(group, Collections.emptyNavigableMap()).tailMap(after, false).values()) {
      sizeBytes += one.part().sizeBytes();
      if (sizeBytes > maxBytes && !parts.isEmpty()) {
        break;
      }
      parts.add(one);
    }
    return parts;
  }

  /** Returns the number of the newest owed part, by group. */
  public synchronized Map<Integer, PartNumber> newestOwed() {
    Map<Integer, PartNumber> numbers = new HashMap<>();
    owed.forEach((group, parts) -> numbers.put(group, parts.lastKey()));
    return numbers;
  }

  /** Returns whether a child has yet to apply something that came for this group. */
  public synchronized boolean isPassingOn() {
    return passedOn > 0;
  }

  public synchronized long owedBytes() {
    return owedBytes;
  }

  public synchronized OptionalLong oldestMs() {
    return owed.values().stream().mapToLong(parts -> parts.firstEntry().getValue().sinceMs()).min();
  }

  public synchronized SavedPromises save() {
    return new SavedPromises(
        owed.values().stream().flatMap(parts -> parts.values().stream()).toList(),
        new TreeMap<>(keptByHome));
  }

  public synchronized void restore(SavedPromises saved) {
    saved.owed().forEach(this::add);
    keptByHome.putAll(saved.keptByHome());
  }
}
