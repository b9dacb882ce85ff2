package io.ottla.broker.backup;

import io.ottla.broker.answer.Refusal;
import java.io.IOException;

/** Ends the reading of a backup, since its restore is refused. */
final class RefusedException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient Refusal refusal;

  RefusedException(Refusal refusal) {
    super(refusal.detail());
    this.refusal = refusal;
  }

  Refusal refusal() {
    return refusal;
  }
}
