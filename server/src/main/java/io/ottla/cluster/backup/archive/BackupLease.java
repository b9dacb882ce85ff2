package io.ottla.cluster.backup.archive;

import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A cluster's statement that a backup may have the only copy of its segments (decision 115). A
 * cluster that has never offloaded has none. It is an empty object. Immutable.
 *
 * <pre>{@code
 * lease/<holder>-<generation>-<expiresAtMs>[-fenced]
 * }</pre>
 *
 * <p>Expiry shows only that the holder may have stopped. The lease protects the holder's segments
 * until it is deleted, by the deletion of that cluster or by an operator who retires it.
 *
 * <p>The offloader's first request for a snapshot makes the cluster a holder, for good. Segments
 * are offloaded only from a restore point that was created after the lease, so every later writer
 * finds it. A restored cluster is a holder if the restored metadata had one. A rewound cluster
 * keeps the holder id of the one that it replaces.
 *
 * <p>The generation is raised before each restore point with a new snapshot, so it covers all that
 * its holder can offload.
 *
 * <p>A fenced cluster renews a lease of its own kind. That shows that it still runs, and
 * distinguishes it from a clone that has the same id.
 *
 * @param holder identifies the cluster. A restore changes it, and so does a start in another
 *     location
 * @param generation the holder's offloaded segments have at most this generation
 * @param expiresAtMs by the holder's wall clock, in epoch milliseconds
 * @param isFenced whether the holder only reads the backup, because another cluster writes it
 */
public record BackupLease(UUID holder, long generation, long expiresAtMs, boolean isFenced) {
  private static final Pattern KEY =
      Pattern.compile(ObjectKeys.LEASES + ObjectKeys.ID + "-(\\d{1,13})-(\\d{1,15})(-fenced)?");

  /** Returns all leases on a backup, possibly with some that a renewal has just replaced. */
  public static List<BackupLease> list(ClusterArchive archive) throws IOException {
    return archive.listRenewed(ObjectKeys.LEASES).stream()
        .map(KEY::matcher)
        .filter(Matcher::matches)
        .map(match ->
            new BackupLease(
                UUID.fromString(match.group(1)),
                Long.parseLong(match.group(2)),
                Long.parseLong(match.group(3)),
                match.group(4) != null))
        .toList();
  }

  public String key() {
    String suffix = isFenced ? "-fenced" : "";
    return ObjectKeys.LEASES + holder + "-" + generation + "-" + expiresAtMs + suffix;
  }

  public boolean isValidAt(long nowMs) {
    return nowMs < expiresAtMs;
  }

  /** Returns whether the holder with this id wrote the lease while it wrote the backup. */
  public boolean isOfWriter(UUID holderId) {
    return holder.equals(holderId) && !isFenced;
  }

  /** Returns whether the object with this key may be an offloaded segment of the holder. */
  public boolean protects(String key) {
    return key.startsWith(ObjectKeys.SEGMENTS)
        && ObjectKeys.generation(key).orElse(Long.MAX_VALUE) <= generation;
  }
}
