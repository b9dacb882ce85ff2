package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.CliProcess.Result;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests client certificate authentication end to end, from generating certificates to publishing
 * events.
 */
@Tag("soak")
class CertificateIT {
  @TempDir private Path directory;

  private Path certFile(String name) {
    return directory.resolve("certs").resolve(name);
  }

  private void generateCertificates(String... arguments) throws IOException {
    String[] commandLine = new String[arguments.length + 4];
    System.arraycopy(arguments, 0, commandLine, 4, arguments.length);
    commandLine[0] = "certs";
    commandLine[1] = "--dir";
    commandLine[2] = directory.resolve("certs").toString();
    commandLine[3] = "--create-ca";
    Result result = CliProcess.withoutServer(directory).run(commandLine);
    assertThat(result.exitCode()).as(result.err()).isZero();
  }

  @Test
  void createsNoCaUnasked() throws IOException {
    Result result =
        CliProcess.withoutServer(directory).run("certs", "--dir", certFile("").toString());

    assertThat(result.exitCode()).isNotZero();
    assertThat(result.err()).contains("has no CA", "--create-ca");
    assertThat(certFile("")).doesNotExist();
  }

  @Test
  void issuesNothingWithoutTheKeyOfTheCa() throws IOException {
    Files.writeString(Files.createDirectory(certFile("")).resolve("ca.pem"), "a node's copy");

    Result result =
        CliProcess.withoutServer(directory)
            .run("certs", "--dir", certFile("").toString(), "--create-ca");

    assertThat(result.exitCode()).isNotZero();
    assertThat(result.err()).contains("ca-key.pem", "Run this command where");
  }

  private String[] asClient(String client, String... command) {
    String[] tlsOptions = {
      "--cacert", certFile("ca.pem").toString(),
      "--cert", certFile(client + ".pem").toString(),
      "--cert-key", certFile(client + "-key.pem").toString()
    };
    String[] commandLine = new String[command.length + tlsOptions.length];
    System.arraycopy(command, 0, commandLine, 0, command.length);
    System.arraycopy(tlsOptions, 0, commandLine, command.length, tlsOptions.length);
    return commandLine;
  }

  @Test
  void rejectsClientNameThatWouldOverwriteKey() throws IOException {
    generateCertificates();
    String caKey = Files.readString(certFile("ca-key.pem"));

    for (String name : List.of("ca", "ca-key", "server-key")) {
      String certDirectory = certFile("").toString();
      Result result =
          CliProcess.withoutServer(directory)
              .run("certs", "--dir", certDirectory, "--client", name);
      assertThat(result.exitCode()).isEqualTo(2);
      assertThat(result.err()).contains("invalid certificate name: " + name);
    }
    assertThat(certFile("ca-key.pem")).hasContent(caKey);
  }

  @Test
  void certificateSubjectDeterminesPermissions() throws Exception {
    generateCertificates();
    generateCertificates("--client", "shop");
    generateCertificates("--client", "ops");
    generateCertificates("--client", "stranger");
    Path configFile =
        Files.writeString(
            directory.resolve("ottla.yaml"),
            """
            tls:
              cert: certs/server.pem
              key: certs/server-key.pem
              client_ca: certs/ca.pem
              client_permissions:
                shop: ["produce:orders"]
                "CN=ops": [operator, "describe:*"]
            """);
    Path events = Files.writeString(directory.resolve("events"), "1\n2\n");
    ServerProcess server = CliProcess.startServer(directory, "--config", configFile.toString());
    try {
      CliProcess cli = CliProcess.forServer(server, directory);
      Result created = cli.run(asClient("ops", "cluster", "create", "c1"));
      assertThat(created.exitCode()).as(created.err()).isZero();
      assertThat(cli.run(asClient("ops", "topic", "create", "orders")).exitCode()).isZero();

      Result published = cli.run(asClient("shop", "produce", "orders", events.toString()));
      assertThat(published.exitCode()).as(published.err()).isZero();
      assertThat(cli.run(asClient("shop", "topic", "delete", "orders", "--yes")).err())
          .contains("CN=shop", "forbidden");
      assertThat(cli.run(asClient("stranger", "topic", "list")).err()).contains("CN=stranger");
      assertThat(cli.run("topic", "list", "--cacert", certFile("ca.pem").toString()).err())
          .contains("Set OTTLA_TOKEN", "certificate");
    } finally {
      server.kill();
    }
  }
}
