package io.ottla.http.wire.response;

/** The media types of responses. */
public final class ContentTypes {
  public static final String JSON = "application/json";
  static final String NDJSON = "application/x-ndjson";
  static final String EVENT_STREAM = "text/event-stream";
  static final String PROBLEM = "application/problem+json";

  /** The media type of the OpenAPI specification (RFC 9512). */
  public static final String YAML = "application/yaml";

  public static final String HTML = "text/html; charset=utf-8";
  public static final String TEXT = "text/plain; charset=utf-8";
  public static final String STYLE_SHEET = "text/css; charset=utf-8";
  public static final String SCRIPT = "text/javascript; charset=utf-8";
  public static final String SVG = "image/svg+xml";

  private ContentTypes() {}
}
