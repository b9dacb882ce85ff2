package io.ottla.cluster.backup.archive;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonProperty.Access;
import com.fasterxml.jackson.annotation.OptBoolean;
import io.ottla.platform.json.JsonMappers;
import io.ottla.state.metadata.ClusterIdentity;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * The record of one restore point: a consistent cut through the journals of all groups of a
 * cluster. Immutable.
 *
 * <p>Invariants: restore points are numbered consecutively from 1, and each is created only if its
 * key is absent, after every object that it references. The guarded time, the low-water mark and
 * the counters never decrease from one number to the next.
 *
 * @param parent the restore point whose history this one continues, or 0. Only a restore makes it
 *     differ from the preceding number
 * @param writer the random id of the coordinator, restore or copy that wrote the restore point
 * @param isFirstOfWriter whether the preceding restore point has another writer. Such a restore
 *     point is never collected, because it occupies the key that the other writer would create next
 * @param timeMs by the wall clock, in epoch milliseconds. The cut contains everything acknowledged
 *     before this time
 * @param clockSkewMs how far that is ahead of {@link #guardedTimeMs}
 * @param lowWaterMark the number of the oldest restore point that can be restored
 * @param collectedAtMs when the latest garbage collection began, by the guarded clock
 * @param groups group k is at index k, so the metadata group is first
 * @param wal the entries since the parent, in journal order for each group
 * @param level the feature level that its content may need. {@link ArchiveJson} stores it in the
 *     header, and it is not sent to other nodes
 * @param requiresAuthentication whether the cluster's clients had to authenticate. Always false at
 *     feature level 1
 */
public record RestorePoint(
    @JsonProperty("number") long number,
    @JsonProperty("parent") long parent,
    @JsonProperty("kind") Kind kind,
    @JsonProperty("writer") UUID writer,
    @JsonProperty("first_of_writer") boolean isFirstOfWriter,
    @JsonProperty("time_ms") long timeMs,
    @JsonProperty("clock_skew_ms") long clockSkewMs,
    @JsonProperty("low_water_mark") long lowWaterMark,
    @JsonProperty("collected_at_ms") long collectedAtMs,
    @JsonProperty("counters") Counters counters,
    @JsonProperty("groups") List<GroupCut> groups,
    @JsonProperty("wal") List<WalObject> wal,
    @JacksonInject(JsonMappers.FEATURE_LEVEL)
        @JsonProperty(value = "level", access = Access.WRITE_ONLY)
        int level,
    @JsonProperty("requires_authentication")
        @JsonInclude(Include.NON_DEFAULT)
        @JacksonInject(value = JsonMappers.FALSE_IF_ABSENT, useInput = OptBoolean.TRUE)
        boolean requiresAuthentication) {
  public RestorePoint {
    if (groups.size() > ClusterIdentity.MAX_BROKERS + 1) {
      throw new IllegalArgumentException("a cluster cannot have " + groups.size() + " groups");
    }
    groups = List.copyOf(groups);
    wal = List.copyOf(wal);
  }

  /** Why a restore point was written. */
  public enum Kind {
    /** By the continuous backup of a running cluster. */
    @JsonProperty("continuous")
    CONTINUOUS,
    /** By a one-off backup or a copy. No writer continues it. */
    @JsonProperty("standalone")
    STANDALONE,
    /** By a restore, to fence the previous writer. It repeats the cut of its parent. */
    @JsonProperty("take_over")
    TAKE_OVER,
    /** Because the cluster was deleted. It repeats the cut of its parent. */
    @JsonProperty("deleted")
    DELETED
  }

  /**
   * The highest values that the cluster is known to have used, including in histories that a
   * restore has abandoned. A restored cluster continues above them.
   *
   * @param term the highest Raft term of any group
   * @param consumers the counter of consumer ids
   * @param producers the counter of producer ids
   */
  public record Counters(
      @JsonProperty("term") long term,
      @JsonProperty("consumers") long consumers,
      @JsonProperty("producers") long producers) {
    /** Returns the greater of each counter. */
    public Counters max(Counters other) {
      return new Counters(
          Math.max(term, other.term),
          Math.max(consumers, other.consumers),
          Math.max(producers, other.producers));
    }
  }

  public Instant time() {
    return Instant.ofEpochMilli(timeMs);
  }

  /** Returns the time by the cluster's {@code GuardedClock}, which decides about expiry. */
  public long guardedTimeMs() {
    return timeMs - clockSkewMs;
  }

  /** Returns a copy without the only part that can be large. It cannot be restored. */
  public RestorePoint withoutWal() {
    return new RestorePoint(
        number,
        parent,
        kind,
        writer,
        isFirstOfWriter,
        timeMs,
        clockSkewMs,
        lowWaterMark,
        collectedAtMs,
        counters,
        groups,
        List.of(),
        level,
        requiresAuthentication);
  }

  /** Estimates the heap for {@link #wal}. */
  long walHeapBytes() {
    return wal.stream().mapToLong(WalObject::heapBytes).sum();
  }

  /**
   * Returns whether a cluster may still be writing to the backup that ends with this restore point.
   */
  public boolean isLive() {
    return kind == Kind.CONTINUOUS || kind == Kind.TAKE_OVER;
  }

  /**
   * Returns the successor of {@code newest} with which a restore of this restore point takes over.
   *
   * @param raised the counters with which the restored cluster starts
   * @throws IllegalArgumentException if this restore point is below the low-water mark of {@code
   *     newest}
   */
  public RestorePoint takeOver(RestorePoint newest, UUID newWriter, long nowMs, Counters raised) {
    if (number < newest.lowWaterMark) {
      throw new IllegalArgumentException("restore point " + number + " has expired");
    }
    return repeatAfter(newest, Kind.TAKE_OVER, newWriter, nowMs, raised);
  }

  /** Returns the successor that records the deletion of the cluster. */
  public RestorePoint deleted(long nowMs) {
    return repeatAfter(this, Kind.DELETED, UUID.randomUUID(), nowMs, counters);
  }

  /**
   * Returns a successor with the same cut and time, which only raises the low-water mark.
   *
   * @param nowMs by the guarded clock
   */
  public RestorePoint raisingMark(UUID newWriter, long newLowWaterMark, long nowMs) {
    return new RestorePoint(
        number + 1,
        number,
        kind,
        newWriter,
        !newWriter.equals(writer),
        timeMs,
        clockSkewMs,
        Math.max(lowWaterMark, newLowWaterMark),
        nowMs,
        counters,
        groups,
        List.of(),
        level,
        requiresAuthentication);
  }

  private RestorePoint repeatAfter(
      RestorePoint newest, Kind newKind, UUID newWriter, long nowMs, Counters raised) {
    return new RestorePoint(
        newest.number + 1,
        number,
        newKind,
        newWriter,
        true,
        Math.max(nowMs, newest.timeMs + 1),
        newest.clockSkewMs,
        newest.lowWaterMark,
        newest.collectedAtMs,
        newest.counters.max(raised),
        groups,
        List.of(),
        level,
        newest.requiresAuthentication);
  }

  /** Returns the cuts of all groups but the metadata group. */
  public List<GroupCut> dataGroups() {
    return groups.stream().filter(cut -> cut.group() != METADATA_GROUP).toList();
  }
}
