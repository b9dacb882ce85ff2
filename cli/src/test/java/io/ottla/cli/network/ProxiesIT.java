package io.ottla.cli.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ottla.cli.documents.ShellSession;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the reverse proxy configurations in {@code docs/operations/integrations.md}. The proxies
 * run on the server's machine but connect to its external address. The clients run on the host.
 */
class ProxiesIT {
  private static final String URL = "https://events.example.org";
  private static final int UPLOAD_EVENT_COUNT = 200_000;

  @TempDir private static Path directory;

  private static SecuredServer server;
  private static ShellSession shell;
  private Process proxy;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    server = SecuredServer.start(directory);
    shell = server.openShell();
    Files.writeString(
        directory.resolve("client/.curlrc"),
        "resolve = \"events.example.org:443:" + server.machine().address() + "\"\n",
        StandardOpenOption.APPEND);
    SecuredServer.run(shell, "./ottla cluster create c1 --brokers 1");
    // exceeds nginx's default body size limit
    SecuredServer.run(shell, "seq " + UPLOAD_EVENT_COUNT + " > numbers");
    SecuredServer.run(
        shell,
        "./ottla certs events --dir " + server.certificateDir() + " --host events.example.org");
  }

  @AfterAll
  static void stop() throws IOException {
    if (server != null) {
      shell.close();
      server.close();
    }
  }

  @AfterEach
  void stopProxy() {
    if (proxy != null) {
      proxy.descendants().forEach(ProcessHandle::destroy);
      proxy.onExit().join();
    }
  }

  @Test
  void documentedNginxConfigWorks() throws IOException, InterruptedException {
    Path configDir = writeConfig("nginx", "nginx");
    Path file = configDir.resolve("nginx.conf");
    Files.writeString(
        file,
        "daemon off; pid %s/pid; events {} http { access_log off; %s }"
            .formatted(configDir, Files.readString(file)));
    startProxy("nginx", "-c", file.toString(), "-e", "stderr");

    assertProxyWorks("nginx");
  }

  @Test
  void documentedHaproxyConfigWorks() throws IOException, InterruptedException {
    Path configDir = writeConfig("haproxy", "haproxy");
    Path certificate = configDir.resolve("events.pem");
    Files.writeString(
        certificate,
        Files.readString(certificate) + Files.readString(configDir.resolve("events-key.pem")));
    startProxy("haproxy", "-db", "-f", configDir.resolve("haproxy.conf").toString());

    assertProxyWorks("haproxy");
  }

  @Test
  void documentedCaddyConfigWorks() throws IOException, InterruptedException {
    Path configDir = writeConfig("caddy", "caddyfile");
    String file = configDir.resolve("caddy.conf").toString();
    startProxy("caddy", "run", "--adapter", "caddyfile", "--config", file);

    assertProxyWorks("caddy");
  }

  /**
   * Writes the documented configuration and the files that it references, and returns their
   * directory. Replaces the server's host name with its IP address, because the name is not in DNS.
   */
  private static Path writeConfig(String program, String language) throws IOException {
    assumeThat(RemoteMachine.findExecutable(program))
        .as(program + " is not on the PATH")
        .isPresent();
    String page = Files.readString(SecuredServer.ROOT.resolve("docs/operations/integrations.md"));
    Matcher block = Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL).matcher(page);
    assertThat(block.find()).isTrue();
    Path configDir = Files.createDirectory(directory.resolve(program));
    Files.writeString(
        configDir.resolve(program + ".conf"),
        block
            .group(1)
            .replace("/etc/" + program + "/", configDir + "/")
            .replace(SecuredServer.HOST_NAME + ":", server.machine().address() + ":"));
    Path certificates = server.certificateDir();
    Files.copy(certificates.resolve("events.pem"), configDir.resolve("events.pem"));
    Files.copy(certificates.resolve("events-key.pem"), configDir.resolve("events-key.pem"));
    Files.copy(server.caCertificate(), configDir.resolve("ottla-ca.pem"));
    return configDir;
  }

  private void startProxy(String program, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(server.machine().launcher());
    command.add(program);
    command.addAll(List.of(arguments));
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(program + ".log").toFile());
    builder.environment().put("HOME", directory.toString());
    proxy = builder.start();
  }

  private void assertProxyWorks(String topic) throws IOException, InterruptedException {
    Awaitility.await()
        .untilAsserted(() -> {
          assertThat(proxy.isAlive()).isTrue();
          assertResponseContains("", "/health/ready", "\"status\":\"ready\"");
        });
    assertResponseContains(
        "-d '{\"name\":\"%s\",\"partitions\":1}'".formatted(topic), "/topic", topic);
    assertResponseContains(
        "-X POST -T numbers -H 'Content-Type: application/x-ndjson'",
        "/events?lines=value&topic=" + topic,
        "\"count\":" + UPLOAD_EVENT_COUNT);

    String event = "-d '{\"topic\":\"%s\",\"value\":1}' ".formatted(topic);
    assertResponseContains(event + "-H 'Origin: " + URL + "'", "/events", "\"committed\":true");
    assertResponseContains(
        event + "-H 'Origin: https://a.example.org'", "/events", "forbidden_origin");
    assertResponseContains(
        "-q --cacert %s --resolve events.example.org:443:%s"
            .formatted(server.caCertificate(), server.machine().address()),
        "/topic",
        "unauthenticated");

    // Data must arrive while the response is still open, so the proxy must not buffer it.
    String streamed =
        shell.readFirstLines(
            "curl -N --max-time %d -H 'Accept: text/event-stream' '%s/events?from=latest&topic=%s'"
                .formatted(HangTimeout.SECONDS, URL, topic),
            2);
    assertThat(streamed).contains("retry: ", "id: ");
  }

  private static void assertResponseContains(String options, String path, String expected)
      throws IOException {
    String command = "curl " + options + " '" + URL + path + "'";
    assertThat(shell.run(command).output()).as(command).contains(expected);
  }
}
