package io.ottla.http.codec;

import io.ottla.platform.result.ServiceException;
import java.util.Optional;

/** Parses the {@code view} parameter, which selects summaries instead of full descriptions. */
public final class SummaryView {
  /** The name of the field. */
  public static final String FIELD = "view";

  private static final String SUMMARY = "summary";

  private SummaryView() {}

  /**
   * Returns whether the request has {@code view=summary}.
   *
   * @throws ServiceException if {@code view} has any other value
   */
  public static boolean isRequested(Fields fields) {
    Optional<String> view = fields.text(FIELD);
    if (view.isPresent() && !view.get().equals(SUMMARY)) {
      throw fields.invalid(FIELD, "must be " + SUMMARY + " or omitted");
    }
    return view.isPresent();
  }
}
