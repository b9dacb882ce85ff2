package io.ottla.service.admin.backup;

import io.ottla.platform.result.ServiceError;
import java.io.IOException;

/** Ends the reading of a backup, since its restore is refused. */
final class RestoreRejectedException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient ServiceError refusal;

  RestoreRejectedException(ServiceError refusal) {
    super(refusal.detail());
    this.refusal = refusal;
  }

  ServiceError refusal() {
    return refusal;
  }
}
