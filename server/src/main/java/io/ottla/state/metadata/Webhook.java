package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * The HTTP endpoint to which the server delivers a queue's events. Immutable.
 *
 * @param secrets the current signing secret, optionally followed by the previous one
 * @param rotatedAtMs the wall-clock time at which the current secret was created
 */
public record Webhook(
    @JsonProperty("url") String url,
    @JsonProperty("secrets") List<String> secrets,
    @JsonProperty("rotated_at_ms") long rotatedAtMs) {
  /** Omits all fields, because the URL may also be confidential. */
  @Override
  public String toString() {
    return "Webhook";
  }
}
