package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code ./ottla serve} in a copy of the checkout that has only the server's jars. */
@Tag("soak")
class ClassArchiveIT {
  private static final String SAVING = "saving the loaded classes";
  private static final String ARCHIVED = "io.ottla.server.Wiring source: shared objects file";

  /** Ignores the command line that {@link ServerProcess} appends. */
  private static final String SCRIPT =
      """
      unset OTTLA_JAVA_OPTS
      export JDK_JAVA_OPTIONS='-XX:TieredStopAtLevel=1 -Xlog:class+load:file=classes.log::filecount=0'
      exec bash ottla serve --port 0 --kafka-port 0 --memory 1GiB
      """;

  @TempDir private Path checkout;
  private Path jar;
  private Path archive;

  @BeforeEach
  void copyCheckout() throws IOException {
    Path original = Path.of("../..").toRealPath();
    Path target = Files.createDirectories(checkout.resolve("server/target"));
    Files.createDirectory(checkout.resolve("build"));
    Path pom =
        Files.writeString(
            checkout.resolve("pom.xml"),
            "<version>1</version><modules><module>.</module></modules>");
    Files.setLastModifiedTime(pom, FileTime.fromMillis(0));
    for (String file : List.of("ottla", "build/checkout.sh", "server/target/ottla-server.jar")) {
      Files.copy(original.resolve(file), checkout.resolve(file));
    }
    Files.createSymbolicLink(target.resolve("lib"), original.resolve("server/target/lib"));
    jar = target.resolve("ottla-server.jar");
    archive = target.resolve("ottla-server.jsa");
  }

  @Test
  void firstStopAfterABuildSavesTheClassesForLaterStarts() throws Exception {
    assertThat(startAndStop()).contains(SAVING);
    assertThat(startAndStop()).doesNotContain(SAVING);
    assertThat(loadedClasses()).contains(ARCHIVED);

    Files.setLastModifiedTime(jar, FileTime.from(Instant.now()));

    assertThat(startAndStop()).contains(SAVING);
    assertThat(loadedClasses()).doesNotContain(ARCHIVED);
  }

  @Test
  void damagedArchiveIsIgnored() throws Exception {
    startAndStop();
    byte[] bytes = Files.readAllBytes(archive);
    Arrays.fill(bytes, bytes.length / 3, bytes.length / 2, (byte) 1);

    for (int sizeBytes : List.of(bytes.length, bytes.length / 4, 0)) {
      Files.delete(archive);
      Files.write(archive, Arrays.copyOf(bytes, sizeBytes));

      startAndStop();

      assertThat(loadedClasses()).contains("io.ottla.server.Wiring").doesNotContain(ARCHIVED);
    }
  }

  /** Returns the server's output. */
  private String startAndStop() throws IOException, InterruptedException {
    Path log = Files.createTempFile(checkout, "server-", ".log");
    var command =
        new ServerProcess.Command(
            List.of("bash", "-c", SCRIPT), "", List.of(), List.of(), checkout, log);
    try (ServerProcess server = ServerProcess.start(command, HangTimeout.DURATION)) {
      assertThat(server.terminate(HangTimeout.DURATION)).contains(0);
    }
    return Files.readString(log);
  }

  private String loadedClasses() throws IOException {
    return Files.readString(checkout.resolve("classes.log"));
  }
}
