package io.ottla.cluster.backup.archive;

import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Shows that the writer of a backup runs, even if it is idle. It is an empty object that protects
 * no other, and that the next heartbeat of any writer replaces. Immutable.
 *
 * <pre>{@code
 * heartbeat/<writer>-<expiresAtMs>
 * }</pre>
 *
 * <p>The coordinator replaces it once a minute, after checking that the newest restore point is
 * still its own. A clean stop lets it expire at once. An idle cluster without a lease thus makes
 * four requests a minute, and notices a take-over within that time.
 *
 * <p>The heartbeat says who wrote a corrupt restore point. A coordinator writes one before its
 * first restore point, and a restore right after it. If the cluster knows its writer, the newest
 * restore point is its own. It then continues from snapshots, and still compares its journals with
 * the last intact cut. A restore or a clone leaves an unknown id, which fences the cluster as its
 * restore point would have.
 *
 * @param writer see {@link RestorePoint#writer}
 * @param expiresAtMs by the writer's wall clock, in epoch milliseconds
 */
public record Heartbeat(UUID writer, long expiresAtMs) {
  private static final Pattern KEY =
      Pattern.compile(ObjectKeys.HEARTBEATS + ObjectKeys.ID + "-(\\d{1,15})");

  /** Returns the latest heartbeat of a backup, and any that it has not replaced yet. */
  public static List<Heartbeat> list(ClusterArchive archive) throws IOException {
    return archive.listRenewed(ObjectKeys.HEARTBEATS).stream()
        .map(KEY::matcher)
        .filter(Matcher::matches)
        .map(key -> new Heartbeat(UUID.fromString(key.group(1)), Long.parseLong(key.group(2))))
        .toList();
  }

  /** Makes this the heartbeat of a backup, usually in three requests. */
  public void write(ClusterArchive archive) throws IOException {
    archive.renew(
        ObjectKeys.HEARTBEATS + writer + "-" + expiresAtMs,
        archive.listKeys(ObjectKeys.HEARTBEATS));
  }
}
