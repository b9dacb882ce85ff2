package io.ottla.client.admin;

import java.util.List;

/**
 * The readiness of a server to do all its work. Immutable.
 *
 * @param reasons the reasons why the server is not ready, a sentence each; empty if it is ready
 * @param warnings what is dangerous about a server that is ready, a sentence each
 */
public record Readiness(List<String> reasons, List<String> warnings) {
  /**
   * Returns whether the server is ready.
   *
   * @return true if there are no reasons against it
   */
  public boolean isReady() {
    return reasons.isEmpty();
  }
}
