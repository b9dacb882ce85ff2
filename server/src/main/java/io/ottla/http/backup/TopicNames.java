package io.ottla.http.backup;

import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import java.util.List;
import java.util.Optional;

/** The field {@code topics} of a query: names with commas between them. Stateless. */
final class TopicNames {
  private TopicNames() {}

  /** Returns the names; an empty list if the field was not given. */
  static List<String> of(Fields fields) throws InvalidJsonException {
    Optional<String> text = fields.text("topics");
    if (text.isEmpty()) {
      return List.of();
    }
    List<String> names = List.of(text.get().split(",", -1));
    if (names.contains("")) {
      throw fields.invalid("topics", "must be names of topics with commas between them");
    }
    return names;
  }
}
