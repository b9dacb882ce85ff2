package io.ottla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.driver.PackagedServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests commands on the files of a server that runs as another user. Only root can set that up. */
@Tag("merge")
class OtherUserIT {
  private static final String SERVICE_USER = "nobody";

  @TempDir private Path directory;
  private Path home;
  private CliProcess cli;

  @BeforeEach
  void createServiceDirectory() throws IOException {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    home = Files.createDirectory(directory.resolve("home"));
    cli = CliProcess.withoutServer(directory);
    assertThat(cli.run(split("token create me --role admin --token-file HOME/tokens")).exitCode())
        .isZero();
    giveToService();
  }

  @ParameterizedTest
  @CsvSource({
    "token revoke me --yes --token-file HOME/tokens",
    "token create other --role admin --token-file HOME/new/tokens",
    "certs --create-ca --dir HOME/certs",
    "backup copy HOME/.. HOME/bucket"
  })
  void commandRefusesAndPrintsTheCommandToUse(String command) throws IOException {
    CliProcess.Result result = cli.run(split(command));

    assertThat(result.err()).contains("sudo -u nobody ottla " + String.join(" ", split(command)));
    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(files()).allMatch(OtherUserIT::belongsToService);
  }

  @ParameterizedTest
  @CsvSource({
    "token create other --role admin --token-file HOME/new/tokens",
    "certs --create-ca --dir HOME/new"
  })
  void refusalSaysHowRootMayUseANewDirectory(String command) throws IOException {
    assertThat(cli.run(split(command)).err()).contains("mkdir -p " + home.resolve("new") + "\n");

    Files.createDirectory(home.resolve("new"));

    assertThat(cli.run(split(command)).exitCode()).isZero();
  }

  @Test
  void tokenFilesOfRootStayReadableByTheGroupOfTheService() throws Exception {
    Path file = Files.copy(home.resolve("tokens"), directory.resolve("tokens"));
    Path accepted = Files.move(home.resolve("tokens"), directory.resolve("tokens.accepted"));
    Files.setAttribute(file, "unix:gid", 65534);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    Map<String, Object> access = Files.readAttributes(file, "unix:uid,gid,mode");

    assertThat(cli.run(split("token revoke me --yes --token-file " + file)).exitCode()).isZero();

    assertThat(List.of(file, accepted))
        .allSatisfy(
            each -> assertThat(Files.readAttributes(each, "unix:uid,gid,mode")).isEqualTo(access));
  }

  @Test
  void rootMayListTheTokens() throws IOException {
    assertThat(cli.run(split("token list --token-file HOME/tokens")).exitCode()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "Main, serve, --port 0 --kafka-port off --data-dir HOME",
    "RecoverMain, recover, --data-dir HOME",
    "ConfigMain, config, --token-file HOME/tokens"
  })
  void serverProgramRefuses(String mainClass, String command, String options) throws Exception {
    String output = runUntilFailure(List.of(), mainClass, options);

    assertThat(output)
        .contains("sudo -u nobody ottla " + command + " " + String.join(" ", split(options)));
    assertThat(files()).allMatch(OtherUserIT::belongsToService);
  }

  @Test
  void startNamesTheOwnerOfAReplicasFileAndTheCure() throws Exception {
    List<String> asService =
        List.of("setpriv", "--reuid=nobody", "--regid=65534", "--clear-groups");
    List<String> probe = new ArrayList<>(asService);
    probe.addAll(List.of("test", "-r", Path.of("pom.xml").toAbsolutePath().toString()));
    assumeTrue(new ProcessBuilder(probe).start().waitFor() == 0, "the checkout is private");
    Path broker = Files.createDirectories(home.resolve("main/broker-1"));
    giveToService();
    Files.createDirectory(home.resolve("lost+found"));
    Path file = Files.createFile(broker.resolve("acked"));

    String output = runUntilFailure(asService, "Main", "--port 0 --kafka-port off --data-dir HOME");

    assertThat(output)
        .contains(file + " belongs to user root", "sudo chown -R nobody " + home)
        .doesNotContain("sudo -u");
  }

  private String runUntilFailure(List<String> prefix, String mainClass, String options)
      throws Exception {
    List<String> command = new ArrayList<>(prefix);
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-cp", PackagedServer.find(Path.of("..")).classPath()));
    command.add("io.ottla.server." + mainClass);
    command.addAll(List.of(split(options)));
    Path log = directory.resolve("output");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor(HangTimeout.MILLIS, TimeUnit.MILLISECONDS)).isTrue();
      assertThat(process.exitValue()).isPositive();
      return Files.readString(log, UTF_8);
    } finally {
      process.destroyForcibly();
    }
  }

  private String[] split(String command) {
    return command.replace("HOME", home.toString()).split(" ", -1);
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.walk(home)) {
      return files.toList();
    }
  }

  private void giveToService() throws IOException {
    var user =
        home.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(SERVICE_USER);
    for (Path file : files()) {
      Files.setOwner(file, user);
    }
  }

  private static boolean belongsToService(Path file) {
    try {
      return Files.getOwner(file).getName().equals(SERVICE_USER);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
