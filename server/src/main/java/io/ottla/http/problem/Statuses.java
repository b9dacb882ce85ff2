package io.ottla.http.problem;

import static java.nio.charset.StandardCharsets.US_ASCII;

/** The first lines of answers (RFC 9112, 4), by their status. */
public final class Statuses {
  private static final int LOWEST = 200;
  private static final byte[][] LINES = new byte[400][];

  static {
    for (int i = 0; i < LINES.length; i++) {
      int status = LOWEST + i;
      LINES[i] = ("HTTP/1.1 " + status + " " + phrase(status) + "\r\n").getBytes(US_ASCII);
    }
  }

  private Statuses() {}

  /** Returns the line of a status from 200 to 599, with its end. */
  public static byte[] line(int status) {
    return LINES[status - LOWEST];
  }

  /**
   * Returns the words of RFC 9110, 15, of RFC 6585 and of RFC 4918. They are empty for a status
   * that is never used.
   */
  private static String phrase(int status) {
    return switch (status) {
      case 200 -> "OK";
      case 201 -> "Created";
      case 204 -> "No Content";
      case 207 -> "Multi-Status";
      case 304 -> "Not Modified";
      case 400 -> "Bad Request";
      case 401 -> "Unauthorized";
      case 403 -> "Forbidden";
      case 404 -> "Not Found";
      case 405 -> "Method Not Allowed";
      case 406 -> "Not Acceptable";
      case 408 -> "Request Timeout";
      case 409 -> "Conflict";
      case 410 -> "Gone";
      case 413 -> "Content Too Large";
      case 414 -> "URI Too Long";
      case 415 -> "Unsupported Media Type";
      case 422 -> "Unprocessable Content";
      case 429 -> "Too Many Requests";
      case 431 -> "Request Header Fields Too Large";
      case 500 -> "Internal Server Error";
      case 501 -> "Not Implemented";
      case 503 -> "Service Unavailable";
      case 505 -> "HTTP Version Not Supported";
      case 507 -> "Insufficient Storage";
      default -> "";
    };
  }
}
