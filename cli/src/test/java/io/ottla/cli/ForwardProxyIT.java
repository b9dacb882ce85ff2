package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cli.CliProcess.Result;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the CLI through tinyproxy, which requires a password. */
@Tag("merge")
class ForwardProxyIT {
  private static final Path TINYPROXY = Path.of("/usr/bin/tinyproxy");

  /** Reaches this machine on Linux, and is not exempt from proxies as a loopback address is. */
  private static final String HOST = "0.0.0.0";

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({"http, GET http://0.0.0.0:", "https, CONNECT 0.0.0.0:"})
  void commandUsesTheProxyOfItsEnvironment(String scheme, String loggedRequest) throws Exception {
    assumeThat(TINYPROXY).isExecutable();
    CliProcess cli = CliProcess.withoutServer(directory);
    Path certs = directory.resolve("certs");
    assertThat(
            cli.run("certs", "--dir", certs.toString(), "--create-ca", "--host", HOST).exitCode())
        .isZero();
    String[] tls = {"--tls-cert", "certs/server.pem", "--tls-key", "certs/server-key.pem"};
    String[] plain = {"--allowed-hosts", HOST};
    ServerProcess server = CliProcess.startServer(directory, scheme.equals("https") ? tls : plain);
    int proxyPort = freePort();
    Process proxy = startProxy(proxyPort);
    try {
      await().until(() -> proxyLog().contains("Accepting connections"));
      String url = scheme + "://" + HOST + ":" + server.url().getPort();
      String[] command = {
        "topic", "list", "--url", url, "--cacert", certs.resolve("ca.pem").toString()
      };
      String variable = scheme + "_proxy";

      Result accepted =
          cli.runWithVariables(
              Map.of(variable, "http://ada:secret@127.0.0.1:" + proxyPort), command);
      Result rejected =
          cli.runWithVariables(
              Map.of(variable, "http://ada:guess@127.0.0.1:" + proxyPort), command);

      assertThat(accepted.exitCode()).as(accepted.err()).isZero();
      await().until(() -> proxyLog().contains(loggedRequest));
      assertThat(rejected.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
      assertThat(rejected.err())
          .contains("through the proxy 127.0.0.1:" + proxyPort)
          .doesNotContain("guess");
    } finally {
      proxy.destroyForcibly();
      server.kill();
    }
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  private Process startProxy(int port) throws IOException {
    Path config =
        Files.writeString(
            directory.resolve("tinyproxy.conf"),
            "Listen 127.0.0.1\nPort " + port + "\nBasicAuth ada secret\nTimeout 600\n");
    return new ProcessBuilder(TINYPROXY.toString(), "-d", "-c", config.toString())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("tinyproxy.log").toFile())
        .start();
  }

  private String proxyLog() throws IOException {
    return Files.readString(directory.resolve("tinyproxy.log"));
  }
}
