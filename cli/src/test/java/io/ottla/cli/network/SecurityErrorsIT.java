package io.ottla.cli.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cli.documents.ShellSession;
import io.ottla.client.ServerAddress;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.driver.Api;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the errors that a remote client receives when it lacks the CA certificate, a valid token or
 * a permission.
 */
class SecurityErrorsIT {
  private static final String INVALID_TOKEN = "ottla_wrong";

  @TempDir private static Path directory;

  private static SecuredServer server;
  private static ShellSession shell;

  /** A token that only permits consuming from one topic. */
  private static String readerToken;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    server = SecuredServer.start(directory);
    shell = server.openShell();
    SecuredServer.run(shell, "./ottla cluster create c1 --brokers 1");
    SecuredServer.run(shell, "./ottla topic create orders");
    readerToken = SecuredServer.run(shell, "./ottla token create reader --grant consume:orders");
  }

  @AfterAll
  static void stop() throws IOException {
    if (server != null) {
      shell.close();
      server.close();
    }
  }

  private static void assertOutputContains(String command, String... expected) throws IOException {
    assertThat(shell.run(command).output()).as(command).contains(expected);
  }

  private static String urlNotInCertificate() {
    return "https://" + server.machine().secondAddress() + ":" + SecuredServer.PORT;
  }

  @Test
  void curlReceivesActionableErrors() throws IOException {
    String curl = "curl -q -sS ";
    String curlWithCa = curl + "--cacert " + server.caCertificate() + " ";
    String topicsUrl = server.url() + "/topic";

    assertOutputContains(curl + topicsUrl, "SSL certificate problem");
    assertOutputContains(
        curlWithCa + urlNotInCertificate(), "no alternative certificate subject name matches");
    assertOutputContains(
        curlWithCa + topicsUrl.replace("https:", "http:"), "tls_required", "Use https://");
    assertOutputContains(
        curlWithCa + topicsUrl,
        "unauthenticated",
        "Send a token as \\\"Authorization: Bearer TOKEN\\\"");
    assertOutputContains(
        curlWithCa + "-u me:" + INVALID_TOKEN + " " + topicsUrl, "unknown, revoked or expired");
    assertOutputContains(
        curlWithCa
            + "-u me:"
            + readerToken
            + " -d '{\"topic\":\"orders\",\"value\":1}' "
            + server.url()
            + "/events",
        "forbidden",
        "does not have the required permission: produce");
  }

  @Test
  void logsDeniedPrincipalButNotEventPayload() throws IOException {
    String event = "{\"topic\":\"orders\",\"value\":\"confidential\"}";
    assertOutputContains(
        "curl -q -sS --cacert %s -u me:%s -d '%s' %s/events"
            .formatted(server.caCertificate(), readerToken, event, server.url()),
        "forbidden");

    assertThat(server.logFile())
        .content()
        .contains("denied", "reader")
        .doesNotContain("confidential");
  }

  @Test
  void cliPrintsActionableErrors() throws IOException {
    String listCommand = "./ottla topic list";

    assertOutputContains("OTTLA_CACERT= " + listCommand, "OTTLA_CACERT or --cacert");
    assertOutputContains(
        listCommand + " --url " + urlNotInCertificate(),
        "failed validation",
        server.machine().secondAddress());
    assertOutputContains(
        listCommand + " --url " + server.url().replace("https:", "http:"), "Use https://");
    assertOutputContains("OTTLA_TOKEN= " + listCommand, "Set OTTLA_TOKEN");
    assertOutputContains(
        "OTTLA_TOKEN=" + INVALID_TOKEN + " " + listCommand, "unknown, revoked or expired");
    assertOutputContains(
        "OTTLA_TOKEN=" + readerToken + " ./ottla topic create t",
        "does not have the required permission");
  }

  @Test
  void producerFailsFastOnTlsAndAuthErrors() {
    ServerAddress untrusted = ServerAddress.of(server.url()).withToken(server.adminToken());

    assertThatThrownBy(() -> send(untrusted))
        .hasMessageContaining("ServerAddress.withCertificates");
    assertThatThrownBy(() -> send(server.address(INVALID_TOKEN)))
        .hasMessageContaining("unknown, revoked");
    assertThatThrownBy(() -> send(server.address(readerToken)))
        .hasMessageContaining("does not have the required permission: produce");
  }

  private static void send(ServerAddress address) throws Exception {
    try (OttlaProducer producer = new OttlaProducer(ProducerConfig.builder(address).build())) {
      producer
          .send(ProducerRecord.ofJson("orders", "k", "1"))
          .get(HangTimeout.SECONDS, TimeUnit.SECONDS);
    }
  }

  @Test
  void externalListenerRequiresSecurityOrInsecureOption() throws IOException, InterruptedException {
    Path workDir = Files.createDirectory(directory.resolve("open"));
    RemoteMachine machine = server.machine();
    String serveCommand =
        String.join(" ", machine.launcher()) + " timeout 60 ./ottla serve --port 8081";
    String address = machine.address();

    ShellSession.Result result = shell.run(serveCommand + " --host " + address);

    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(result.output())
        .contains("--tls-cert with --tls-key", "--token-file", "docs/operations/security.md");

    SecuredServer.launch(
        machine, workDir, List.of("--host", address, "--port", "8081", "--insecure"));

    assertThat(workDir.resolve("server.log")).content().contains("INSECURE: without TLS");
    try (Api api = new Api(URI.create("http://" + address + ":8081"))) {
      assertThat(api.text("/health/ready"))
          .contains("INSECURE: without TLS", "INSECURE: without authentication");
      assertThat(api.text("/cluster")).contains("\"clusters\":[]");
    }
    String statusCommand = "./ottla status --url ";
    assertOutputContains(
        statusCommand + "http://" + address + ":8081",
        "\nwarning: INSECURE: without authentication");
    assertOutputContains(
        statusCommand + "https://" + address + ":8081", "does not use TLS; use http://");
  }
}
