package io.ottla.replication.api;

import java.io.IOException;

/**
 * Indicates that a candidate has stopped requesting votes. Ratis permanently aborts an election if
 * the candidate cannot persist its own vote, for example on a full disk. Recovery requires a broker
 * restart.
 */
public final class StalledElectionException extends IOException {
  private static final long serialVersionUID = 1L;

  public StalledElectionException(int group) {
    super("the election of group " + group + " was aborted without a result");
  }
}
