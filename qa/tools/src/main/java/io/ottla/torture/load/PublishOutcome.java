package io.ottla.torture.load;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import tools.jackson.databind.JsonNode;

/** The outcome of a publish, as indicated by its response. */
enum PublishOutcome {
  /** The events were appended. */
  OK,
  /** The events were not appended and never will be. */
  FAIL,
  /** The events may have been appended. */
  UNKNOWN;

  /**
   * Returns the outcome given by the {@code may_be_appended} field of an error response. Records an
   * anomaly if a 4xx response does not state one.
   */
  static PublishOutcome of(JsonNode problem, int status, Findings findings) {
    JsonNode mayBeAppended = problem.path("may_be_appended");
    if (mayBeAppended.isBoolean() && !mayBeAppended.asBoolean()) {
      return FAIL;
    }
    boolean unspecified = !mayBeAppended.isBoolean();
    if (unspecified && status / 100 == 4) {
      findings.add(
          Anomaly.UNEXPECTED_RESPONSE,
          status + " response without a valid may_be_appended field: " + problem);
    }
    return UNKNOWN;
  }

  static PublishOutcome of(Api.Reply reply, Findings findings) {
    return reply.status() / 100 == 2 ? OK : of(reply.body(), reply.status(), findings);
  }
}
