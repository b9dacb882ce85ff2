package io.ottla.cluster.directory.identity;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A refusal to start a broker. Either it is unclear which directory belongs to the broker, or the
 * broker cannot be recreated. Nothing was deleted. The message says what can be done.
 */
public final class BrokerDirectoryException extends IOException {
  private static final long serialVersionUID = 1L;

  BrokerDirectoryException(String message) {
    super(message);
  }

  /**
   * Creates a refusal.
   *
   * @param cause the disk's error, which may be temporary, or null if there was none
   */
  BrokerDirectoryException(String message, @Nullable IOException cause) {
    super(message, cause);
  }
}
