package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ottla.http.handler.upload.PostEventItems;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.TestRequests;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests publishing a JSON array of events or values, as log shippers do. */
class JsonArrayPublishTest {
  private final FakeProduceStream stream = new FakeProduceStream();
  private final RequestHandler handler =
      new PostEventItems((_, request) -> stream.open(request), _ -> Reply.noContent());

  private Reply.Buffered post(Map<String, String> query, String body) throws Exception {
    byte[] bytes = body.getBytes(UTF_8);
    return (Reply.Buffered)
        handler.handle(
            TestRequests.anonymous(
                List.of(), query, TestHeaders.of(Map.of()), bytes, bytes.length));
  }

  private ServiceError postError(Map<String, String> query, String body) {
    return catchThrowableOfType(ServiceException.class, () -> post(query, body)).error();
  }

  @Test
  void publishesEachElementVerbatimAsValue() throws Exception {
    Reply.Buffered reply =
        post(
            Map.of("topic", "t", "items", "value", "key", "/host"),
            " [ {\"host\":\"a\", \"log\":\"[1,2]\"} ,{\"host\":7},\n{\"host\":\"\\u00e9\"}] ");

    assertThat(reply.status()).isEqualTo(201);
    assertThat(reply.body().toString())
        .startsWith(
            "{\"topic\":\"t\",\"cluster\":\"c1\",\"committed\":true,\"count\":3,\"partitions\":{\"0\":");
    assertThat(stream.values)
        .containsExactly(
            "{\"host\":\"a\", \"log\":\"[1,2]\"}", "{\"host\":7}", "{\"host\":\"\\u00e9\"}");
    assertThat(stream.keys).containsExactly("a", "7", "é");
    assertThat(stream.lineNumbers).containsExactly(0L, 1L, 2L);
    assertThat(stream.finished).isTrue();
  }

  @Test
  void elementsAreEventsByDefault() throws Exception {
    post(Map.of("topic", "t"), "[{\"key\":\"k\",\"value\":1},{\"value\":[]}]");

    assertThat(stream.keys).containsExactly("k", "");
    assertThat(stream.values).containsExactly("1", "[]");
  }

  @Test
  void acceptsSingleValueAndEmptyArray() throws Exception {
    post(Map.of("topic", "t", "items", "value"), "{\"log\":1}");
    Reply.Buffered empty = post(Map.of("topic", "t", "items", "value"), "[ ]");

    assertThat(stream.values).containsExactly("{\"log\":1}");
    assertThat(empty.status()).isEqualTo(201);
    assertThat(empty.body().toString()).contains("\"committed\":true");
  }

  @Test
  void delegatesNonArrayBodyByDefault() throws Exception {
    assertThat(post(Map.of("topic", "t"), "{\"value\":1}").status()).isEqualTo(204);
    assertThat(post(Map.of(), "").status()).isEqualTo(204);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "[1,2       | The body is not valid JSON",
        "[1,,2]     | The body is not valid JSON",
        "[1 2]      | The body is not valid JSON",
        "[1]]       | The body is not valid JSON",
        "[1] [2]    | The body has unexpected content after",
        "[1,]       | The body is not valid JSON",
        "[          | The body is not valid JSON"
      })
  void rejectsMalformedArray(String body, String detail) {
    assertThat(postError(Map.of("topic", "t", "items", "value"), body).detail()).contains(detail);
    assertThat(stream.values).isEmpty();
  }

  @Test
  void invalidElementFailsEntireArrayAndReportsIndex() {
    ServiceError unknownField = postError(Map.of("topic", "t"), "[{\"value\":1},{\"log\":1}]");
    ServiceError tooLarge = postError(Map.of("topic", "t"), "[{},{},{\"key\":\"too large\"}]");

    assertThat(unknownField.attributes())
        .contains(new ErrorDetail.Index(1), new ErrorDetail.Field("log"));
    assertThat(unknownField.detail()).contains("items=value");
    assertThat(tooLarge.attributes()).contains(new ErrorDetail.Index(2));
    assertThat(stream.values).isEmpty();
  }

  @Test
  void commitsLargeArrayInChunksAndReportsProgressOnFailure() throws Exception {
    String largeValue = "\"" + "x".repeat(400_000) + "\"";
    String body =
        IntStream.range(0, 10).mapToObj(_ -> largeValue).collect(Collectors.joining(",", "[", "]"));
    stream.failAfterEvents = 5;
    stream.error = ServiceError.of(ErrorCode.NOT_COMMITTED, "injected error").possiblyAppended();

    Reply.Buffered reply = post(Map.of("topic", "t", "items", "value"), body);

    assertThat(stream.chunkSizes).containsExactly(2, 2);
    assertThat(reply.status()).isEqualTo(503);
    assertThat(reply.body().toString()).contains("\"may_be_appended\":true", "\"count\":4");
  }

  @Test
  void headersCountTowardsChunkSize() throws Exception {
    String event = "{\"value\":1,\"headers\":{\"h\":\"" + "x".repeat(400_000) + "\"}}";

    post(Map.of("topic", "t"), "[" + String.join(",", event, event, event) + "]");

    assertThat(stream.chunkSizes).containsExactly(2, 1);
  }
}
