package io.ottla.cluster.directory.identity;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a broker must not start, because its directory cannot be identified or the broker
 * cannot be recreated. No data has been deleted. The message describes the remedy.
 */
public final class BrokerDirectoryException extends IOException {
  private static final long serialVersionUID = 1L;

  BrokerDirectoryException(String message) {
    super(message);
  }

  /**
   * Creates an exception with an optional cause.
   *
   * @param cause the underlying, possibly transient I/O error, or null
   */
  BrokerDirectoryException(String message, @Nullable IOException cause) {
    super(message, cause);
  }
}
