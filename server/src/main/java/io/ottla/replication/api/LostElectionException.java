package io.ottla.replication.api;

import java.io.IOException;

/**
 * Signals that a candidate no longer asks for votes. Ratis ends an election for good when the
 * candidate's own vote cannot be written, for example on a full disk. Only a new start of the
 * broker helps.
 */
public final class LostElectionException extends IOException {
  private static final long serialVersionUID = 1L;

  public LostElectionException(int group) {
    super("the election of group " + group + " has ended without a result");
  }
}
