package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.Internal;
import io.ottla.client.wire.Fields;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a destructive request would do, according to its dry run. Immutable.
 *
 * @param cluster null for tokens, nodes, backups and offline clusters
 * @param action an imperative phrase, such as {@code delete topic orders}
 * @param consequences empty if nothing is at stake
 * @param needsForce whether the request fails unless it is forced or confirmed
 * @param confirmation as the request's {@code confirm}, allows these consequences and no others
 * @param json the JSON returned by the server
 */
@Experimental
public record Plan(
    @Nullable String cluster,
    String action,
    List<Consequence> consequences,
    boolean needsForce,
    String confirmation,
    String json) {
  /**
   * One effect of the request. Immutable.
   *
   * @param kind such as {@code jobs_removed}
   * @param count the number of things affected, or a lower bound if the message says so
   * @param message a sentence with the count and the names
   */
  public record Consequence(String kind, long count, String message) {}

  /**
   * {@return the plan in a response}
   *
   * @param response the members of a JSON object with the field {@code plan}
   */
  @Internal
  public static Plan in(Map<String, Object> response) {
    Fields plan = new Fields(response).require("plan").object("plan");
    return new Plan(
        plan.optionalText("cluster"),
        plan.text("action"),
        plan.objects(
            "consequences",
            each -> new Consequence(each.text("kind"), each.number("count"), each.text("message"))),
        plan.flag("needs_force"),
        plan.text("confirmation"),
        plan.json());
  }
}
