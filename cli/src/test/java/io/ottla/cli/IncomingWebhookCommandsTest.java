package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class IncomingWebhookCommandsTest {
  @Test
  void alterSendsTheSecretWithoutItsLineBreakAndShowsRejections() throws IOException {
    try (Shell shell = new Shell()) {
      shell.server.stub(
          "PATCH /incoming-webhook/ci",
          200,
          """
          {"name":"ci","cluster":"c","topic":"t","path":"/ingest/ci","verification":"github",
           "topic_exists":true,"keep_headers":[],"accepted":0,"repeated_count":0,"rejected":1,
           "recent_rejections":[
             {"at":"2026-01-31T00:00:00Z","status":401,"code":"invalid_signature","detail":"why"}]}
          """);

      Shell.Result result =
          shell.runWithInput(
              "",
              "\uFEFFs3cret\r\n",
              "incoming-webhook",
              "alter",
              "ci",
              "--secret-file",
              "-",
              "--keep-headers",
              "");

      assertThat(result.out()).as(result.err()).contains("/ingest/ci", "invalid_signature", "why");
      assertThat(shell.server.received().getLast().body())
          .contains("\"secret\":\"s3cret\"", "\"keep_headers\":[]");
    }
  }
}
