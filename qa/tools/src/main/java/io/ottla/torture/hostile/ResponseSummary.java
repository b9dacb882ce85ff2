package io.ottla.torture.hostile;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The outcome of a request, parsed from the start of its HTTP response. Immutable.
 *
 * @param code the error code, or empty if the response has none or it was not read
 * @param text the start of the response, for diagnostics
 */
record ResponseSummary(int status, String code, String text) {
  private static final Pattern STATUS = Pattern.compile("^HTTP/1\\.[01] (\\d{3}) ");
  private static final Pattern CODE = Pattern.compile("\"code\":\"([a-z_]+)\"");

  /** Parses the start of a response. The status is 0 if there is no valid status line. */
  static ResponseSummary parse(String text) {
    Matcher status = STATUS.matcher(text);
    Matcher code = CODE.matcher(text);
    return new ResponseSummary(
        status.find() ? Integer.parseInt(status.group(1)) : 0,
        code.find() ? code.group(1) : "",
        text);
  }

  /** Returns the status and error code for reports, such as {@code 503 overloaded}. */
  String title() {
    return code.isEmpty() ? Integer.toString(status) : status + " " + code;
  }
}
