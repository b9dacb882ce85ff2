package io.ottla.cli.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.documents.ShellSession;
import io.ottla.client.ServerAddress;
import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A server on another machine, with certificate and tokens as {@code docs/security.md} shows it.
 * Its clients are on this machine. One owner at a time.
 *
 * <pre>{@code
 * <directory>/server     the working directory of the server: its certificates, tokens, log and data
 * <directory>/client     the working directory of the shells
 * }</pre>
 */
final class SecuredServer implements AutoCloseable {
  static final Path ROOT = Path.of(System.getProperty("ottla.root", "..")).toAbsolutePath();

  /** A name of the server, beside its first address. */
  static final String NAME = "ottla.example.org";

  static final int PORT = 8443;

  /** What the documents' commands use of the checkout, in which a person would type them. */
  private static final List<String> LINKS = List.of("ottla", "examples", "LICENSE");

  private final Path directory;
  private final OtherMachine machine;
  private final String token;

  private SecuredServer(Path directory, OtherMachine machine, String token) {
    this.directory = directory;
    this.machine = machine;
    this.token = token;
  }

  /**
   * Starts a server on a machine of its own.
   *
   * @param options more options for the server
   */
  static SecuredServer start(Path directory, String... options)
      throws IOException, InterruptedException {
    OtherMachine.assumePossible();
    for (String place : List.of("server", "client")) {
      Path made = Files.createDirectory(directory.resolve(place));
      for (String name : LINKS) {
        Files.createSymbolicLink(made.resolve(name), ROOT.resolve(name).normalize());
      }
    }
    OtherMachine machine = OtherMachine.start();
    try {
      Path home = directory.resolve("server");
      String token;
      try (ShellSession shell = new ShellSession(home, Map.of("LC_ALL", "C"))) {
        run(shell, "./ottla certs --host " + NAME + " --host " + machine.address());
        token = run(shell, "./ottla token create me --role admin --tokens ottla-tokens.json");
      }
      List<String> arguments = new ArrayList<>(List.of("--host", "0.0.0.0"));
      arguments.addAll(List.of("--port", Integer.toString(PORT), "--tokens", "ottla-tokens.json"));
      arguments.addAll(List.of("--tls-cert", "ottla-certs/server.pem"));
      arguments.addAll(List.of("--tls-key", "ottla-certs/server-key.pem"));
      arguments.addAll(List.of(options));
      launch(machine, home, arguments);
      return new SecuredServer(directory, machine, token);
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      machine.close();
      throw e;
    }
  }

  /** Starts a server on another machine, with which it ends. Returns when the server is ready. */
  static void launch(OtherMachine machine, Path home, List<String> arguments)
      throws IOException, InterruptedException {
    PackagedServer packaged = PackagedServer.find(ROOT);
    ServerProcess.start(
        new ServerProcess.Command(
            machine.launcher(),
            packaged.classPath(),
            packaged.jvmOptions(),
            arguments,
            home,
            home.resolve("server.log")),
        Duration.ofSeconds(60));
  }

  /** Returns the last line that a command prints. */
  static String run(ShellSession shell, String command) throws IOException {
    ShellSession.Ended ended = shell.run(command);
    assertThat(ended.exitCode()).as(command + "\n" + ended.printed()).isZero();
    return ended.printed().strip().lines().reduce("", (_, last) -> last);
  }

  /** The machine on which the server runs. */
  OtherMachine machine() {
    return machine;
  }

  /** The URL that fits the certificate. */
  String url() {
    return "https://" + machine.address() + ":" + PORT;
  }

  /** The token of an administrator. */
  String token() {
    return token;
  }

  /** The directory with the certificates of the server and of the authority. */
  Path certificates() {
    return directory.resolve("server/ottla-certs");
  }

  /** The certificate of the authority, which clients need. */
  Path authority() {
    return certificates().resolve("ca.pem");
  }

  /** The address as the Java client takes it. */
  ServerAddress address(String withToken) {
    return ServerAddress.of(url()).withToken(withToken).withCertificates(authority());
  }

  /** The log of the server. */
  Path log() {
    return directory.resolve("server/server.log");
  }

  /**
   * Opens a shell on this machine. Its {@code curl} and {@code ./ottla} use the certificate and the
   * administrator's token without being told.
   */
  ShellSession shell() throws IOException {
    Path home = directory.resolve("client");
    Files.writeString(
        home.resolve(".curlrc"),
        """
        silent
        show-error
        cacert = "%s"
        header = "Authorization: Bearer %s"
        """
            .formatted(authority(), token));
    return new ShellSession(
        home,
        Map.of(
            "LC_ALL", "C",
            "CURL_HOME", home.toString(),
            "OTTLA_URL", url(),
            "OTTLA_TOKEN", token,
            "OTTLA_CACERT", authority().toString()));
  }

  /**
   * Returns the server's files that contain one of these texts. The server must be closed: while it
   * runs, it renames files, and a search would miss them.
   */
  List<Path> filesWith(List<String> texts) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(directory.resolve("server"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
        if (texts.stream().anyMatch(bytes::contains)) {
          found.add(file);
        }
      }
    }
    return found;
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
