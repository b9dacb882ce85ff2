package io.ottla.http.handler.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.http.codec.Fields;
import io.ottla.http.handler.event.EventsQuery.ResponseFormat;
import io.ottla.http.json.KnownFields;
import io.ottla.platform.result.ServiceException;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests content negotiation by the Accept header (RFC 9110, section 12.5.1). */
class EventsFormTest {
  private static ResponseFormat negotiate(String accept, String follow) throws Exception {
    Map<String, String> query = follow == null ? Map.of() : Map.of("follow", follow);
    return ResponseFormat.negotiate(
        accept, Fields.ofUntyped(query, KnownFields.of(Set.of("follow"))));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "''                                                        |      | JSON",
        "''                                                        | true | LINE_STREAM",
        "*/*                                                       |      | JSON",
        "*/*                                                       | true | LINE_STREAM",
        "application/*                                             | true | LINE_STREAM",
        "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8 | | JSON",
        "text/html,application/x-ndjson                            |      | LINES",
        "application/jsonl                                         |      | LINES",
        "APPLICATION/X-NDJSON; charset=utf-8                       |      | LINES",
        "application/json, text/event-stream                       |      | JSON",
        "text/event-stream, application/json                       |      | SERVER_SENT_EVENTS",
        "application/json;q=0.5, application/x-ndjson;q=0.6        |      | LINES",
        "application/json;q=0, */*                                 |      | LINES",
        "*/*;q=0.9, application/json;q=0.1                         |      | LINES",
        "application/json;q=0, application/*                       |      | LINES",
        "*/*, application/json;q=0.5                               |      | LINES",
        "text/event-stream;q=0.5, */*;q=0.1                        |      | SERVER_SENT_EVENTS",
        "*, nonsense, application/x-ndjson                         |      | LINES",
        "text/*                                                    |      | SERVER_SENT_EVENTS",
        ", ,application/x-ndjson,                                  |      | LINES"
      })
  void selectsPreferredFormat(String accept, String follow, ResponseFormat expected)
      throws Exception {
    assertThat(negotiate(accept, follow)).isEqualTo(expected);
  }

  @Test
  void rejectsRequestWithoutAcceptableFormat() {
    assertThatThrownBy(() -> negotiate("text/html, application/json;q=0", null))
        .isInstanceOf(ServiceException.class)
        .hasMessageContaining("application/x-ndjson");
  }
}
