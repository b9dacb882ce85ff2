package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TransactionCommandsTest {
  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void listsAndAbortsOpenTransactions() {
    shell.server.stub(
        "GET /transaction",
        200,
        """
        {"transactions":[{"transactional_id":"job-1","cluster":"c1","since":"2026-01-02T03:04:05Z",
        "timeout_ms":1000,"partitions":[{"topic":"liked","partition":2,"first_offset":7}]}]}
        """);
    shell.server.stub("DELETE /transaction/job-1", 204, "");

    assertThat(shell.run("transaction", "list").out())
        .containsSubsequence("job-1", "c1", "2026-01-02", "liked-2");
    assertThat(shell.run("transaction", "abort", "--yes", "job-1").err())
        .isEqualTo("aborted the transaction of job-1\n");
  }

  @Test
  void publishThatFailsBeforeSendingIsNotInDoubt() {
    Shell.Result result =
        shell
            .withEnv("OTTLA_URL", "https://127.0.0.1:1")
            .withEnv("OTTLA_CACERT", "missing.pem")
            .runWithInput("", "{\"topic\":\"t\",\"value\":1}\n", "transaction", "publish");

    assertThat(result.err()).startsWith("ottla: Cannot read certificates");
  }

  @Test
  void deletesIdsByNameOrPrefix() {
    shell.server.stub("DELETE /transactional-id?name=job-1&idle_ms=0", 204, "");
    shell.server.stub("DELETE /transactional-id?prefix=job-&idle_ms=5", 204, "");

    assertThat(shell.run("transaction", "delete-id", "--yes", "job-1").err())
        .isEqualTo("deleted transactional id job-1\n");
    assertThat(
            shell.run("transaction", "delete-id", "--yes", "job-", "--prefix", "--idle=5ms").err())
        .isEqualTo("deleted finished transactional ids that start with job-\n");
  }
}
