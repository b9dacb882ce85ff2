package io.ottla.cli.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.documents.ShellSession;
import io.ottla.client.ServerAddress;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A server on a simulated remote machine, with TLS and tokens configured as in {@code
 * docs/operations/security.md}. Its clients run on the host. Not thread-safe.
 *
 * <pre>{@code
 * <directory>/server     working directory of the server: certificates, tokens, log and data
 * <directory>/client     working directory of the client shells
 * }</pre>
 */
final class SecuredServer implements AutoCloseable {
  static final Path ROOT = Path.of(System.getProperty("ottla.root", "..")).toAbsolutePath();

  /** The DNS name in the server's certificate, which also lists its primary IP address. */
  static final String HOST_NAME = "ottla.example.org";

  static final int PORT = 8443;

  /** Repository paths that the documented commands use, symlinked into the working directories. */
  private static final List<String> LINKS = List.of("ottla", "examples", "LICENSE");

  private final Path directory;
  private final RemoteMachine machine;
  private final String adminToken;

  private SecuredServer(Path directory, RemoteMachine machine, String adminToken) {
    this.directory = directory;
    this.machine = machine;
    this.adminToken = adminToken;
  }

  /**
   * Starts a server on a new simulated machine.
   *
   * @param options additional server options
   */
  static SecuredServer start(Path directory, String... options)
      throws IOException, InterruptedException {
    RemoteMachine.assumeSupported();
    for (String side : List.of("server", "client")) {
      Path sideDir = Files.createDirectory(directory.resolve(side));
      for (String name : LINKS) {
        Files.createSymbolicLink(sideDir.resolve(name), ROOT.resolve(name).normalize());
      }
    }
    RemoteMachine machine = RemoteMachine.start();
    try {
      Path workDir = directory.resolve("server");
      String adminToken;
      try (ShellSession shell = new ShellSession(workDir, Map.of("LC_ALL", "C"))) {
        run(
            shell,
            "./ottla certs --create-ca --host " + HOST_NAME + " --host " + machine.address());
        adminToken =
            run(shell, "./ottla token create me --role admin --token-file ottla-tokens.json");
      }
      List<String> arguments = new ArrayList<>(List.of("--host", "0.0.0.0"));
      arguments.addAll(
          List.of("--port", Integer.toString(PORT), "--token-file", "ottla-tokens.json"));
      arguments.addAll(List.of("--tls-cert", "ottla-certs/server.pem"));
      arguments.addAll(List.of("--tls-key", "ottla-certs/server-key.pem"));
      arguments.addAll(List.of(options));
      launch(machine, workDir, arguments);
      return new SecuredServer(directory, machine, adminToken);
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      machine.close();
      throw e;
    }
  }

  /**
   * Starts a server on the given machine and waits until it is ready. The server is killed when the
   * machine is closed.
   */
  static void launch(RemoteMachine machine, Path workDir, List<String> arguments)
      throws IOException, InterruptedException {
    PackagedServer packaged = PackagedServer.find(ROOT);
    ServerProcess.start(
        new ServerProcess.Command(
            machine.launcher(),
            packaged.classPath(),
            packaged.jvmOptions(),
            arguments,
            workDir,
            workDir.resolve("server.log")),
        HangTimeout.DURATION);
  }

  /** Runs a command, asserts that it succeeds, and returns the last line of its output. */
  static String run(ShellSession shell, String command) throws IOException {
    ShellSession.Result result = shell.run(command);
    assertThat(result.exitCode()).as(command + "\n" + result.output()).isZero();
    return result.output().strip().lines().reduce("", (_, last) -> last);
  }

  RemoteMachine machine() {
    return machine;
  }

  /** Returns a server URL whose host matches the certificate. */
  String url() {
    return "https://" + machine.address() + ":" + PORT;
  }

  String adminToken() {
    return adminToken;
  }

  /** Returns the directory that holds the server and CA certificates. */
  Path certificateDir() {
    return directory.resolve("server/ottla-certs");
  }

  /** Returns the CA certificate that clients must trust. */
  Path caCertificate() {
    return certificateDir().resolve("ca.pem");
  }

  /** Returns an address for the Java client that uses the given token and trusts the CA. */
  ServerAddress address(String clientToken) {
    return ServerAddress.of(url()).withToken(clientToken).withCertificates(caCertificate());
  }

  Path logFile() {
    return directory.resolve("server/server.log");
  }

  /**
   * Opens a shell on the host in which {@code curl} and {@code ./ottla} use the CA certificate and
   * the admin token by default.
   */
  ShellSession openShell() throws IOException {
    Path workDir = directory.resolve("client");
    Files.writeString(
        workDir.resolve(".curlrc"),
        """
        silent
        show-error
        cacert = "%s"
        header = "Authorization: Bearer %s"
        """
            .formatted(caCertificate(), adminToken));
    return new ShellSession(
        workDir,
        Map.of(
            "LC_ALL", "C",
            "CURL_HOME", workDir.toString(),
            "OTTLA_URL", url(),
            "OTTLA_TOKEN", adminToken,
            "OTTLA_CACERT", caCertificate().toString()));
  }

  /**
   * Returns the server's files that contain any of the given strings. Close the server first: a
   * running server renames files, so the search could miss them.
   */
  List<Path> filesContaining(List<String> texts) throws IOException {
    List<Path> matches = new ArrayList<>();
    try (Stream<Path> files = Files.walk(directory.resolve("server"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String content = Files.readString(file, StandardCharsets.ISO_8859_1);
        if (texts.stream().anyMatch(content::contains)) {
          matches.add(file);
        }
      }
    }
    return matches;
  }

  @Override
  public void close() throws IOException {
    machine.close();
    for (String name : LINKS) {
      Files.delete(directory.resolve("server").resolve(name));
      Files.delete(directory.resolve("client").resolve(name));
    }
  }
}
