package io.ottla.cli.backup;

import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;

/**
 * A consistent state of a cluster in a backup. Immutable.
 *
 * @param cluster the cluster name
 * @param number the sequence number within the backup
 * @param time the restore point has everything that was acknowledged before this time
 * @param lost the events that were given up with {@code accept_loss}
 * @param json the JSON returned by the server
 */
record RestorePoint(String cluster, long number, Instant time, List<EventRange> lost, String json) {
  static RestorePoint of(Fields fields) {
    return new RestorePoint(
        fields.text("cluster"),
        fields.number("restore_point"),
        fields.instant("time"),
        fields.objects("lost", EventRange::of),
        fields.json());
  }
}
