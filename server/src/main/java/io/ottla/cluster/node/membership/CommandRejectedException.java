package io.ottla.cluster.node.membership;

import java.io.IOException;

/** Signals that a command for the controller quorum was rejected. The message gives the reason. */
public final class CommandRejectedException extends IOException {
  private static final long serialVersionUID = 1L;

  public CommandRejectedException(String reason) {
    super(reason);
  }
}
