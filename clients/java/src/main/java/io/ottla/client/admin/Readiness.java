package io.ottla.client.admin;

import io.ottla.client.Experimental;
import java.util.List;

/**
 * The result of a readiness check. Immutable.
 *
 * @param reasons why the server is not ready, one sentence each; empty if it is ready
 * @param warnings problems of a server that is nevertheless ready, one sentence each
 */
@Experimental
public record Readiness(List<String> reasons, List<String> warnings) {
  /** {@return whether the server is ready} */
  public boolean isReady() {
    return reasons.isEmpty();
  }
}
