package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * The target to which the server sends the events of a queue. Immutable.
 *
 * @param secrets the secret that signs, and perhaps the one before it
 * @param rotatedAtMs the wall clock's time at which the first secret was made
 */
public record Webhook(
    @JsonProperty("url") String url,
    @JsonProperty("secrets") List<String> secrets,
    @JsonProperty("rotated_at_ms") long rotatedAtMs) {
  /** Shows nothing, as a URL may be a secret, too. */
  @Override
  public String toString() {
    return "Webhook";
  }
}
