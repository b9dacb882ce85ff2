package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.OttlaException;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Response;
import java.util.List;
import java.util.function.Supplier;

/**
 * The result of a readiness check. Immutable.
 *
 * @param reasons why the server is not ready, one sentence each; empty if it is ready
 * @param warnings problems of a server that is nevertheless ready, one sentence each
 */
@Experimental
public record Readiness(List<String> reasons, List<String> warnings) {
  private static final int NOT_READY = 503;

  /** {@return whether the server is ready} */
  public boolean isReady() {
    return reasons.isEmpty();
  }

  static Readiness of(Supplier<Fields> probe) {
    try {
      Fields health = probe.get();
      requireStatus(health, "ready");
      return new Readiness(List.of(), health.texts("warnings"));
    } catch (OttlaException e) {
      if (e.status() != NOT_READY || e.code().equals("bad_response")) {
        throw e;
      }
      List<String> reasons = new Fields(e.attributes()).texts("reasons");
      return new Readiness(reasons.isEmpty() ? List.of(e.getMessage()) : reasons, List.of());
    }
  }

  static void requireStatus(Fields health, String expected) {
    if (!expected.equals(health.optionalText("status"))) {
      throw Response.malformed("The response is not that of Ottla's health check.", null);
    }
  }
}
