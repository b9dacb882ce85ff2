package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.BackupStatus;
import io.ottla.state.metadata.BackupDamage;
import java.time.Duration;

/**
 * What a cluster's backup adds to the durability of its replicas. Immutable.
 *
 * @param nowMs the cluster's time when the status was read
 */
public record BackupDurability(BackupStatus status, BackupDamage damage, long nowMs) {
  /** Returns a clause to append to the description of the replicas. */
  public String describe() {
    boolean hasRestorePoint = status.restorePoint() > 0;
    String age =
        "newest restore point is %s old".formatted(formatAge(nowMs - status.restorePointTimeMs()));
    return switch (status.state()) {
      case DISABLED -> "";
      case FENCED -> "; its backup is fenced and receives no changes";
      case UNKNOWN -> "; this node does not know the state of its backup";
      case FAILING -> "; its backup is failing" + (hasRestorePoint ? ", and the " + age : "");
      case STARTING -> "; its backup is starting" + (hasRestorePoint ? ", and the " + age : "");
      case ACTIVE ->
          damage.count() > 0
              ? "; its backup has missing or corrupt objects"
              : "; if all data directories are lost, it can be restored from the bucket, whose "
                  + age
                  + (status.lagMs() == 0 ? " and was up to date at the last check" : "")
                  + describeScrub();
    };
  }

  private String describeScrub() {
    return damage.checkedAtMs() == 0
        ? "; its objects have not been verified yet"
        : "; its objects were verified %s ago".formatted(formatAge(nowMs - damage.checkedAtMs()));
  }

  private static String formatAge(long ageMs) {
    Duration age = Duration.ofMillis(Math.max(0, ageMs));
    if (age.toMinutes() < 2) {
      return age.toSeconds() + " s";
    }
    if (age.toHours() < 2) {
      return age.toMinutes() + " min";
    }
    return age.toDays() < 2 ? age.toHours() + " h" : age.toDays() + " days";
  }
}
