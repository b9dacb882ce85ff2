package io.ottla.http.wire.head;

import java.util.Map;
import org.eclipse.jetty.http.HttpFields;

/** Builds request headers for tests. */
public final class TestHeaders {
  private TestHeaders() {}

  /** Returns headers with these names and values. */
  public static RequestHeaders of(Map<String, String> values) {
    HttpFields.Mutable fields = HttpFields.build();
    values.forEach(fields::add);
    return new RequestHeaders(fields.asImmutable());
  }
}
