package io.ottla.torture.hostile;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The beginning of an answer, which tells the outcome of a request. Immutable.
 *
 * @param code the code of the problem; empty if the answer has none, or if it was not read
 * @param text the first bytes, for people to read
 */
record Answer(int status, String code, String text) {
  private static final Pattern STATUS = Pattern.compile("^HTTP/1\\.[01] (\\d{3}) ");
  private static final Pattern CODE = Pattern.compile("\"code\":\"([a-z_]+)\"");

  /** Parses the beginning of an answer. The status is 0 if it cannot be read as one. */
  static Answer parse(String text) {
    Matcher status = STATUS.matcher(text);
    Matcher code = CODE.matcher(text);
    return new Answer(
        status.find() ? Integer.parseInt(status.group(1)) : 0,
        code.find() ? code.group(1) : "",
        text);
  }

  /** Returns the status and the code for a table: {@code 503 overloaded}. */
  String title() {
    return code.isEmpty() ? Integer.toString(status) : status + " " + code;
  }
}
