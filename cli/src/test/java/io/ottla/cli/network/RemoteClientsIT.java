package io.ottla.cli.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cli.documents.ShellSession;
import io.ottla.client.ServerAddress;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.testkit.HangTimeout;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Java client and token revocation against a remote server. */
class RemoteClientsIT {
  private static final int RECORDS = 1_000;

  @TempDir private static Path directory;

  private static SecuredServer server;
  private static ShellSession shell;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    server = SecuredServer.start(directory);
    shell = server.openShell();
    SecuredServer.run(shell, "./ottla cluster create c1");
  }

  @AfterAll
  static void stop() throws IOException {
    if (server != null) {
      shell.close();
      server.close();
    }
  }

  @Test
  void javaClientProducesAndConsumesInGroup() throws IOException {
    SecuredServer.run(shell, "./ottla topic create orders --partitions 3");
    String token =
        SecuredServer.run(
            shell, "./ottla token create shop --grant produce:orders --grant consume:orders@shop");
    ServerAddress address = server.address(token);
    try (OttlaProducer producer = new OttlaProducer(ProducerConfig.builder(address).build())) {
      for (int i = 0; i < RECORDS; i++) {
        var _ = producer.send(ProducerRecord.ofJson("orders", "key-" + i % 9, "" + i));
      }
    }

    ConsumerConfig config = ConsumerConfig.builder(address).group("shop").autoCommit(false).build();
    try (OttlaConsumer consumer = new OttlaConsumer(config)) {
      consumer.subscribe("orders");
      List<Integer> consumed =
          Stream.generate(() -> consumer.poll(HangTimeout.DURATION))
              .flatMap(List::stream)
              .limit(RECORDS)
              .map(ConsumerRecord::valueText)
              .map(Integer::valueOf)
              .sorted()
              .toList();
      consumer.commitSync();

      assertThat(consumed).isEqualTo(IntStream.range(0, RECORDS).boxed().toList());
    }
    try (OttlaAdmin admin = new OttlaAdmin(address)) {
      assertThat(admin.groupOffsets("c1", "shop", "orders").partitions())
          .allMatch(partition -> partition.lag() == 0);
    }
  }

  @Test
  void tokenRevocationAppliesToOpenConnections() throws Exception {
    SecuredServer.run(shell, "./ottla topic create news --partitions 1");
    SecuredServer.run(shell, "echo 1 | ./ottla produce news");
    String guestToken = SecuredServer.run(shell, "./ottla token create guest --grant consume:news");
    Process stream =
        new ProcessBuilder(
                "curl",
                "-q",
                "-sSN",
                "--max-time",
                "3600",
                "--cacert",
                server.caCertificate().toString(),
                "-u",
                "me:" + guestToken,
                "-H",
                "Accept: application/x-ndjson",
                server.url() + "/events?topic=news&partition=0&offset=0&follow=true")
            .redirectErrorStream(true)
            .start();
    try (BufferedReader lines = stream.inputReader();
        OttlaConsumer consumer =
            new OttlaConsumer(ConsumerConfig.builder(server.address(guestToken)).build())) {
      assertThat(lines.readLine()).contains("\"value\":1");
      consumer.subscribe("news");
      assertThat(consumer.poll(HangTimeout.DURATION)).hasSize(1);

      try (OttlaAdmin admin = new OttlaAdmin(server.address(server.adminToken()))) {
        admin.revokeToken("guest");
      }

      assertThat(stream.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS))
          .as("the stream has ended")
          .isTrue();
      assertThatThrownBy(() -> consumer.poll(HangTimeout.DURATION))
          .hasMessageContaining("unknown, revoked or expired");
    } finally {
      stream.destroyForcibly();
    }
  }
}
