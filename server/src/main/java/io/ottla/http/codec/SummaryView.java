package io.ottla.http.codec;

import io.ottla.http.json.InvalidJsonException;
import java.util.Optional;

/** The field {@code view}, with which a client asks for a list of summaries. Stateless. */
public final class SummaryView {
  /** The name of the field. */
  public static final String FIELD = "view";

  private static final String SUMMARY = "summary";

  private SummaryView() {}

  /** Returns whether summaries are asked for. */
  public static boolean isAsked(Fields fields) throws InvalidJsonException {
    Optional<String> view = fields.text(FIELD);
    if (view.isPresent() && !view.get().equals(SUMMARY)) {
      throw fields.invalid(FIELD, "must be " + SUMMARY + ", or left out");
    }
    return view.isPresent();
  }
}
