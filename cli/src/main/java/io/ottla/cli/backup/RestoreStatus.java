package io.ottla.cli.backup;

import io.ottla.client.wire.Fields;
import org.jspecify.annotations.Nullable;

/**
 * The progress or outcome of the latest restore. The server forgets it when it restarts. Immutable.
 *
 * @param state {@code none}, {@code running}, {@code succeeded} or {@code failed}
 * @param phase the current or last step, in a few words
 * @param doneBytes the bytes that the step has processed
 * @param totalBytes the size of the step, which may grow, or 0 if it has none
 * @param error why the restore failed; otherwise null
 */
record RestoreStatus(
    String state, String phase, long doneBytes, long totalBytes, @Nullable String error) {
  static RestoreStatus of(Fields fields) {
    return new RestoreStatus(
        fields.text("state"),
        fields.text("phase"),
        fields.number("done_bytes"),
        fields.number("total_bytes"),
        fields.optionalText("error"));
  }
}
