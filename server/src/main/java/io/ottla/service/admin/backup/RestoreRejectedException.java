package io.ottla.service.admin.backup;

import io.ottla.platform.result.ServiceError;
import java.io.IOException;

/**
 * Thrown to stop reading a backup when the restore is rejected. Carries the error to return to the
 * client.
 */
final class RestoreRejectedException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient ServiceError error;

  RestoreRejectedException(ServiceError error) {
    super(error.detail());
    this.error = error;
  }

  ServiceError error() {
    return error;
  }
}
