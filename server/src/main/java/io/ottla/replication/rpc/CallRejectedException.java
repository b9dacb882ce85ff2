package io.ottla.replication.rpc;

import java.io.IOException;

/**
 * Indicates that the remote node responded with an error, because it rejected the request or failed
 * to handle it.
 */
public final class CallRejectedException extends IOException {
  private static final long serialVersionUID = 1L;

  CallRejectedException(String reason) {
    super(reason);
  }
}
