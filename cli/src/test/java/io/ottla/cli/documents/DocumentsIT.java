package io.ottla.cli.documents;

import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the README and then of each guide, in the order of the manual's index, in
 * one shell against one server. {@link DocumentedCommand} defines which blocks are run. Requires
 * {@code curl}, {@code jq} and {@code sqlite3}.
 *
 * <p>The shell uses the C locale, the server an Arabic locale, and both a non-UTC time zone, to
 * detect output that depends on these settings.
 */
@Tag("soak")
class DocumentsIT {
  private static final Path ROOT = Manual.ROOT;
  private static final String DEFAULT_PORT = "8080";
  private static final List<String> LOCALE_JVM_OPTIONS =
      List.of("-Duser.language=ar", "-Duser.country=EG", "-Duser.timezone=Asia/Kolkata");

  /** Repository paths that the documented commands use, symlinked into the working directory. */
  private static final List<String> LINKS = List.of("ottla", "examples");

  @TempDir private Path directory;

  @Test
  void readmeAndGuidesWorkInReadingOrder() throws IOException, InterruptedException {
    List<String> documents = new ArrayList<>(Manual.readingOrder());
    documents.add("cli/src/test/resources/requests.md");
    documents.add("cli/src/test/resources/session.md");

    verifyDocuments(documents);
  }

  private void verifyDocuments(List<String> documents) throws IOException, InterruptedException {
    List<DocumentedCommand> commands = new ArrayList<>();
    for (String document : documents) {
      commands.addAll(DocumentedCommand.parse(ROOT.resolve(document)));
    }
    for (String name : LINKS) {
      Files.createSymbolicLink(directory.resolve(name), ROOT.resolve(name).normalize());
    }
    // Suppress curl's progress meter, which is also hidden on a terminal.
    Files.writeString(directory.resolve(".curlrc"), "silent\nshow-error\n");
    ServerProcess server = startServer();
    Map<String, String> environment =
        Map.of(
            "LC_ALL",
            "C",
            "TZ",
            "Asia/Kolkata",
            "CURL_HOME",
            directory.toString(),
            "OTTLA_URL",
            server.url().toString());
    try (ShellSession shell = new ShellSession(directory, environment)) {
      String port = Integer.toString(server.url().getPort());
      for (DocumentedCommand command : commands) {
        shell.runAndVerify(command, command.command().replace(DEFAULT_PORT, port));
      }
    } finally {
      server.kill();
      for (String name : LINKS) {
        Files.delete(directory.resolve(name));
      }
    }
  }

  private ServerProcess startServer() throws IOException, InterruptedException {
    PackagedServer packaged = PackagedServer.find(ROOT);
    List<String> options = new ArrayList<>(packaged.jvmOptions());
    options.addAll(LOCALE_JVM_OPTIONS);
    ServerProcess server =
        ServerProcess.start(
            new ServerProcess.Command(
                packaged.classPath(),
                options,
                List.of("--port", "0"),
                directory,
                directory.resolve("server.log")),
            HangTimeout.DURATION);
    server.killAtExit();
    return server;
  }
}
