package io.ottla.cli.backup;

import io.ottla.client.wire.Fields;

/**
 * The current step of a call that writes or deletes a backup. Immutable.
 *
 * @param phase the step, in a few words
 * @param doneBytes the bytes that the step has processed
 * @param totalBytes the size of the step, which may grow, or 0 if it has none
 */
record BackupProgress(String phase, long doneBytes, long totalBytes) {
  static BackupProgress of(Fields fields) {
    return new BackupProgress(
        fields.text("phase"), fields.number("done_bytes"), fields.number("total_bytes"));
  }
}
