package io.ottla.cli.backup;

import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;

/**
 * The clusters that write a backup, or that wrote it and may still need its objects. Immutable.
 *
 * @param owners those that have been neither deleted nor retired
 * @param json the JSON returned by the server
 */
record BackupOwners(List<Owner> owners, String json) {
  /**
   * One owner.
   *
   * @param id the name by which it is retired
   * @param state {@code active}, {@code fenced} or {@code expired}
   * @param isLocal whether it is a cluster of this deployment that writes the backup
   * @param leaseUntil when its lease expires or expired
   */
  record Owner(String id, String state, boolean isLocal, Instant leaseUntil) {
    static Owner of(Fields fields) {
      return new Owner(
          fields.text("id"),
          fields.text("state"),
          fields.flag("local"),
          fields.instant("lease_until"));
    }
  }

  static BackupOwners of(Fields fields) {
    return new BackupOwners(fields.objects("owners", Owner::of), fields.json());
  }
}
