package io.ottla.torture.combined;

import io.ottla.torture.history.Anomaly;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * Checks the attempt logs of the webhooks against the stored events and the endpoints' behavior.
 */
final class AttemptLogCheck {
  private AttemptLogCheck() {}

  /** Returns the attempts that cannot have happened. */
  static List<Violation> verify(FailoverClient client, Ledger ledger)
      throws IOException, InterruptedException {
    List<Violation> violations = new ArrayList<>();
    List<Observation> stored = FinalState.read(client).log();
    for (Subscriber webhook : List.of(Subscriber.HEALTHY_WEBHOOK, Subscriber.DEAD_WEBHOOK)) {
      Set<JsonNode> seen = new HashSet<>();
      JsonNode page = client.get("/webhook/" + webhook.id() + "/attempts?limit=1000").expect(200);
      for (JsonNode attempt : page.required("attempts")) {
        String uid = attempt.required("uid").asString();
        Optional<Observation> event =
            stored.stream().filter(each -> uid.equals(each.uid())).findAny();
        boolean canSucceed =
            event.isPresent()
                && webhook != Subscriber.DEAD_WEBHOOK
                && !ledger.isPoison(event.get().name());
        if (event.isEmpty()
            || !seen.add(attempt)
            || (attempt.required("succeeded").asBoolean() && !canSucceed)) {
          violations.add(
              new Violation(Anomaly.WRONG_QUEUE_STATE, webhook.id() + " logged " + attempt));
        }
      }
    }
    return violations;
  }
}
