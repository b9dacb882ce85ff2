package io.ottla.cluster.archive;

import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A cluster's statement that it uses a backup (decision 115). It is an empty object. Immutable.
 *
 * <pre>{@code
 * lease/<holder>-<generation>-<expiresAtMs>-<writer, or "fenced">
 * }</pre>
 *
 * <p>Expiry shows only that the holder may have stopped. The lease protects the holder's segments
 * until it is deleted, by the deletion of that cluster or by an operator who retires it.
 *
 * @param holder identifies the cluster. A restore changes it, and so does a start in another
 *     location
 * @param generation the holder's offloaded segments have at most this generation
 * @param expiresAtMs by the holder's wall clock, in epoch milliseconds
 * @param writer the {@link RestorePoint#writer} of the holder's next restore point. Empty if the
 *     holder only reads the backup, because another cluster writes it
 */
public record BackupLease(UUID holder, long generation, long expiresAtMs, Optional<UUID> writer) {
  static final String PREFIX = "lease/";

  private static final String ID = "([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})";
  private static final Pattern KEY =
      Pattern.compile(PREFIX + ID + "-(\\d{1,13})-(\\d{1,15})-(?:" + ID + "|fenced)");

  /** Returns the lease that a key stands for, or empty for any other key. */
  static Optional<BackupLease> parse(String key) {
    Matcher match = KEY.matcher(key);
    return match.matches()
        ? Optional.of(
            new BackupLease(
                UUID.fromString(match.group(1)),
                Long.parseLong(match.group(2)),
                Long.parseLong(match.group(3)),
                Optional.ofNullable(match.group(4)).map(UUID::fromString)))
        : Optional.empty();
  }

  String key() {
    String suffix = writer.map(UUID::toString).orElse("fenced");
    return PREFIX + holder + "-" + generation + "-" + expiresAtMs + "-" + suffix;
  }

  public boolean isFenced() {
    return writer.isEmpty();
  }

  public boolean isValidAt(long nowMs) {
    return nowMs < expiresAtMs;
  }

  /** Returns whether the holder with this id wrote the lease while it wrote the backup. */
  public boolean isOfWriter(UUID holderId) {
    return holder.equals(holderId) && !isFenced();
  }

  /** Returns whether the object with this key may be an offloaded segment of the holder. */
  public boolean protects(String key) {
    return key.startsWith(ObjectKeys.SEGMENTS)
        && ObjectKeys.generation(key).orElse(Long.MAX_VALUE) <= generation;
  }
}
