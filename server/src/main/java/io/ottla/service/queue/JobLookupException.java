package io.ottla.service.queue;

import io.ottla.platform.result.ServiceError;
import java.io.IOException;

/** Ends a read of jobs with an error for the client. */
final class JobLookupException extends IOException {
  private static final long serialVersionUID = 1L;

  final transient ServiceError error;

  JobLookupException(ServiceError error) {
    super(error.detail());
    this.error = error;
  }
}
