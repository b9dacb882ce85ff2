package io.ottla.cli.backup;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.Fields;
import org.jspecify.annotations.Nullable;

/**
 * The progress or outcome of a restore. Immutable.
 *
 * @param progress null once it has ended
 * @param result null unless it has succeeded
 * @param error null unless it has failed
 */
record RestoreStatus(
    String id,
    @Nullable BackupProgress progress,
    @Nullable RestoredBackup result,
    @Nullable OttlaException error) {
  static RestoreStatus of(Fields fields) {
    String state = fields.text("state");
    return new RestoreStatus(
        fields.text("id"),
        state.equals("running") ? BackupProgress.of(fields.object("progress")) : null,
        state.equals("succeeded") ? RestoredBackup.of(fields.object("result")) : null,
        state.equals("failed") ? errorOf(fields.object("error")) : null);
  }

  private static OttlaException errorOf(Fields problem) {
    return OttlaException.of(problem.integer("status"), problem.members());
  }
}
