package io.ottla.broker.backup;

import io.ottla.broker.answer.Refusal;
import java.io.IOException;

/** Ends the reading of a backup, since its restore is refused. */
final class RestoreRefusedException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient Refusal refusal;

  RestoreRefusedException(Refusal refusal) {
    super(refusal.detail());
    this.refusal = refusal;
  }

  Refusal refusal() {
    return refusal;
  }
}
