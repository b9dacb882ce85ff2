package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What needs attention in a deployment. Immutable.
 *
 * @param problems the most urgent problems, in that order
 * @param total the number of problems, including those that are not listed
 */
@Experimental
public record ProblemList(List<Entry> problems, int total) {
  /**
   * A problem of one resource.
   *
   * @param code the kind of problem, such as {@code dead_letters}
   * @param severity {@code error}, {@code warning} or {@code info}
   * @param summary a sentence that names the resource and says what is wrong
   * @param since the recorded start, whose meaning depends on the code; null if there is no record
   * @param remedy what to do about it
   * @param commands command lines that show the cause and then cure it; may be empty
   * @param json the JSON returned by the server
   */
  public record Entry(
      String code,
      String severity,
      String summary,
      @Nullable Instant since,
      String remedy,
      List<String> commands,
      String json) {
    static Entry of(Fields fields) {
      return new Entry(
          fields.text("code"),
          fields.text("severity"),
          fields.text("summary"),
          fields.optionalInstant("since"),
          fields.text("remedy"),
          fields.texts("commands"),
          fields.json());
    }
  }

  static ProblemList of(Fields fields) {
    return new ProblemList(
        fields.require("problems").objects("problems", Entry::of), fields.integer("total"));
  }
}
