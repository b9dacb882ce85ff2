package io.ottla.cli.backup;

import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;

/**
 * The leases on a backup, which keep the segments that their holders have offloaded. Immutable.
 *
 * @param leases those whose holders have been neither deleted nor retired
 * @param json the JSON returned by the server
 */
record BackupLeases(List<Lease> leases, String json) {
  /**
   * The lease of one cluster.
   *
   * @param holder the id by which that cluster is retired
   * @param state {@code active}, {@code fenced} or {@code expired}
   * @param isLocal whether the holder is a cluster of this deployment that writes the backup
   * @param expiresAt when the lease expires or expired
   */
  record Lease(String holder, String state, boolean isLocal, Instant expiresAt) {
    static Lease of(Fields fields) {
      return new Lease(
          fields.text("holder"),
          fields.text("state"),
          fields.flag("local"),
          fields.instant("expires_at"));
    }
  }

  static BackupLeases of(Fields fields) {
    return new BackupLeases(fields.require("leases").objects("leases", Lease::of), fields.json());
  }
}
