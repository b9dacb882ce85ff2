package io.ottla.state.queue;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;

/** How a job last left its queue. Ordinals are persisted, so add new constants only at the end. */
public enum JobOutcome {
  /** Accepted by a worker or by a webhook's endpoint. */
  SUCCEEDED,
  CANCELLED,
  DISCARDED,
  /** Scanned again, as after a redrive, and not matched by the filter. */
  FILTERED,
  /** Not recorded, or forgotten. It may have been any of the others. */
  UNKNOWN;

  /** Returns the name used in the HTTP API and between nodes. */
  @JsonValue
  public String publicName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
