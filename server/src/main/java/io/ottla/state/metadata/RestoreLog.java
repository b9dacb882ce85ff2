package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The latest restores of a deployment. Immutable.
 *
 * <p>Invariants: at most one restore has not ended, and each record keeps the invariants of {@link
 * RestoreRecord.State}. If one node commits a restore while another declares it interrupted,
 * exactly one of them therefore succeeds.
 *
 * <p>The id of a restore is also that of its cluster, of its writer and of its staging directory.
 * Only the progress is in memory, and the controller asks the restoring node for it.
 *
 * @param records newest first, at most {@link #MAX_RECORDS}
 */
public record RestoreLog(@JsonProperty("records") List<RestoreRecord> records) {
  public static final int MAX_RECORDS = 10;
  public static final RestoreLog EMPTY = new RestoreLog(List.of());

  public RestoreLog {
    records = List.copyOf(records);
  }

  public Optional<RestoreRecord> find(UUID id) {
    return records.stream().filter(record -> record.id().equals(id)).findAny();
  }

  /** Returns the restore with this id, if it rewinds that cluster or has tried to. */
  public Optional<RestoreRecord> findRewind(UUID id, UUID clusterId) {
    return find(id).filter(record -> record.replaces().equals(Optional.of(clusterId)));
  }

  /**
   * Returns whether a cluster must accept no changes, because a rewind is about to discard them.
   */
  public boolean fences(UUID clusterId) {
    for (RestoreRecord record : records) {
      boolean isDiscarded = record.isFenced() || (record.isCommitted() && !record.isDryRun());
      if (isDiscarded && record.replaces().equals(Optional.of(clusterId))) {
        return true;
      }
    }
    return false;
  }

  /** Returns the restore that has not ended. */
  public Optional<RestoreRecord> unfinished() {
    return records.stream().filter(record -> !record.hasEnded()).findAny();
  }

  /** Returns why a record cannot be stored. Storing the same one again is allowed. */
  public Optional<String> validate(RestoreRecord next) {
    RestoreRecord previous = find(next.id()).orElse(null);
    if (previous == null) {
      return next.hasEnded() || next.isCommitted()
          ? Optional.of("restore " + next.id() + " is unknown")
          : unfinished().map(other -> "restore " + other.id() + " is still running");
    }
    return previous.mayBecome(next)
        ? Optional.empty()
        : Optional.of("the outcome of restore " + next.id() + " is already decided");
  }

  /** Returns the log with a record that has passed {@link #validate}. */
  public RestoreLog with(RestoreRecord next) {
    Stream<RestoreRecord> updated =
        find(next.id()).isPresent()
            ? records.stream().map(record -> record.id().equals(next.id()) ? next : record)
            : Stream.concat(Stream.of(next), records.stream());
    return new RestoreLog(updated.limit(MAX_RECORDS).toList());
  }
}
