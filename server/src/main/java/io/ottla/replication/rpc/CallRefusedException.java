package io.ottla.replication.rpc;

import java.io.IOException;

/** Signals that the other node has answered that it cannot or will not do what was asked. */
public final class CallRefusedException extends IOException {
  private static final long serialVersionUID = 1L;

  CallRefusedException(String reason) {
    super(reason);
  }
}
