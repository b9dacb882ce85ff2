package io.ottla.http.problem;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

class ProblemTest {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  @ParameterizedTest
  @EnumSource
  void mapsEveryErrorCodeToStatusAndProblemDocument(ErrorCode code) {
    Reply.Buffered reply = Reply.problem(Problem.of(ServiceError.of(code, "a \"sentence\"\n")));
    JsonNode document = MAPPER.readTree(reply.body().toByteArray());

    assertThat(reply.status()).isBetween(400, 599);
    assertThat(document.get("status").asInt()).isEqualTo(reply.status());
    assertThat(document.get("code").asString()).isEqualTo(Problem.nameOf(code));
    assertThat(document.get("retriable").asBoolean()).isEqualTo(code.retriable());
    assertThat(document.get("detail").asString()).isEqualTo("a \"sentence\"\n");
    assertThat(reply.headers().containsKey("Retry-After"))
        .isEqualTo(reply.status() == 503 || reply.status() == 429);
  }

  @Test
  void writesErrorDetailsInOrder() {
    Problem problem =
        Problem.of(
            ServiceError.of(ErrorCode.CLUSTER_REQUIRED, "x")
                .inField("offset")
                .atIndex(3)
                .with(new ErrorDetail.Candidates(List.of("a", "b")))
                .with(new ErrorDetail.Partition(2))
                .with(new ErrorDetail.StartOffset(17))
                .with(new ErrorDetail.EndOffset(1L << 40))
                .retryAfterSeconds(60)
                .notAppended());

    assertThat(problem.toJson().toString())
        .endsWith(
            ",\"field\":\"offset\",\"index\":3,\"candidates\":[\"a\",\"b\"],\"partition\":2,"
                + "\"start_offset\":17,\"end_offset\":1099511627776,\"retry_after_seconds\":60,"
                + "\"may_be_appended\":false}");
  }

  @Test
  void writesAttributesOfEveryKind() {
    Problem problem =
        Problem.of(ServiceError.of(ErrorCode.ROUTE_NOT_FOUND, "x"))
            .with("half", 0.5)
            .with("yes", true)
            .with("none", Map.of())
            .with("nested", Map.of("a", List.of()));

    assertThat(problem.toJson().toString())
        .endsWith(",\"half\":0.5,\"yes\":true,\"none\":{},\"nested\":{\"a\":[]}}");
  }

  @Test
  void setsRetryAfterHeaderFromError() {
    ServiceError error = ServiceError.of(ErrorCode.OVERLOADED, "x").retryAfterSeconds(7);

    assertThat(Reply.problem(Problem.of(error)).headers()).containsEntry("Retry-After", "7");
  }
}
