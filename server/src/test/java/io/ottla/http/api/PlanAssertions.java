package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Compares a dry run with the real run. */
final class PlanAssertions {
  private PlanAssertions() {}

  /**
   * Asserts that a request has a plan, which changes nothing, and which a rejection repeats. Then
   * confirms it.
   *
   * @param operation the id in {@code openapi.yaml}
   * @param send sends the request with further query parameters, and returns the response's body
   * @param state describes everything that the request could change
   * @param expected see {@link #summarize}
   */
  static void assertPredicts(
      String operation, UnaryOperator<String> send, Supplier<Object> state, String expected) {
    Object before = state.get();
    String response = send.apply("dry_run=true");
    JsonNode plan = parse(response).path("plan");

    assertThat(parse(response).has("code")).as(response).isFalse();
    assertThat(summarize(plan)).as(operation).isEqualTo(expected);
    assertThat(parse(send.apply("confirm=other")).path("plan")).as(operation).isEqualTo(plan);
    if (plan.get("needs_force").asBoolean()) {
      JsonNode rejection = parse(send.apply("dry_run=false"));
      assertThat(rejection.path("code").asString(""))
          .isIn("data_loss_not_allowed", "backup_in_use");
      rejection.optional("plan").ifPresent(repeated -> assertThat(repeated).isEqualTo(plan));
    }
    assertThat(state.get()).as(operation).isEqualTo(before);

    String result = send.apply("confirm=" + plan.get("confirmation").asString());
    assertThat(parse(result).has("code")).as(result).isFalse();
  }

  /** Returns each consequence as {@code KIND=COUNT}, followed by {@code !} if it needs force. */
  static String summarize(JsonNode plan) {
    return plan.required("consequences")
        .valueStream()
        .map(each ->
            each.get("kind").asString()
                + "="
                + each.get("count")
                + (each.get("needs_force").asBoolean() ? "!" : ""))
        .collect(Collectors.joining(" "));
  }

  private static JsonNode parse(String body) {
    return JsonMapper.shared().readTree(body);
  }
}
