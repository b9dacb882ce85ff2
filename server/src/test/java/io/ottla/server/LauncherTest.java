package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The script {@code ./ottla}, with scripts in place of Java and Maven. */
class LauncherTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** Never ends, and has a child, as Java has while it writes its cache. */
  private static final String ENDLESS =
      "/bin/sleep 600 & echo $$ $! >\"$WORK/pids.new\"; mv \"$WORK/pids.new\" \"$WORK/pids\"; wait";

  @TempDir private Path work;

  private final List<ProcessHandle> started = new ArrayList<>();
  private Path bin;

  @BeforeEach
  void install() throws IOException {
    Files.copy(Path.of("../ottla"), work.resolve("ottla"));
    Files.createFile(Files.createDirectory(work.resolve("lib")).resolve("ottla-server-1.jar"));
    Files.createDirectory(work.resolve("tmp"));
    bin = Files.createDirectories(work.resolve("jdk/bin"));
    Files.writeString(bin.resolveSibling("release"), "JAVA_VERSION=\"25\"\n");
    trainBy("exit 0");
  }

  @AfterEach
  void endWhatIsLeft() {
    started.forEach(ProcessHandle::destroyForcibly);
  }

  private void program(String name, String script) throws IOException {
    Path file = Files.writeString(bin.resolve(name), "#!/bin/sh\n" + script + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  private void trainBy(String script) throws IOException {
    program("java", "case \"$*\" in *AOTCacheOutput*) " + script + ";; *) echo \"ran $*\";; esac");
  }

  private Process serve(Map<String, String> variables) throws IOException {
    return launch("serve", variables);
  }

  private Path createOldFile(String name) throws IOException {
    Path file = work.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.setLastModifiedTime(Files.createFile(file), FileTime.fromMillis(0));
  }

  /** Turns the installation into an unbuilt checkout with one nested module. */
  private void createCheckout() throws IOException {
    Files.writeString(
        work.resolve("pom.xml"),
        "<version>1.0.0-rc.1</version><modules><module>clients/java</module></modules>");
    Files.setLastModifiedTime(work.resolve("pom.xml"), FileTime.fromMillis(0));
    createOldFile("clients/java/pom.xml");
    Files.createDirectory(work.resolve("build"));
    Files.copy(Path.of("../build/checkout.sh"), work.resolve("build/checkout.sh"));
    program("javac", "exit 1");
    program("mvn", "echo \"$*\"");
  }

  private void createBuiltCheckout() throws IOException {
    createCheckout();
    createOldFile("server/target/ottla-server.jar");
    createOldFile("server/target/lib/library.jar");
    createOldFile("qa/tools/target/ottla-tools.jar");
    createOldFile("qa/tools/target/lib/ottla-client-1.jar");
  }

  private Process launch(String command, Map<String, String> variables) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder("bash", work.resolve("ottla").toString(), command)
            .redirectErrorStream(true)
            .redirectOutput(work.resolve("printed").toFile());
    builder.environment().clear();
    builder.environment().put("PATH", bin + ":" + System.getenv("PATH"));
    builder.environment().put("WORK", work.toString());
    builder.environment().put("TMPDIR", work.resolve("tmp").toString());
    builder.environment().put("CACHE_DIRECTORY", work.resolve("cache").toString());
    builder.environment().putAll(variables);
    Process script = builder.start();
    started.add(script.toHandle());
    return script;
  }

  private String printedBy(Process script) throws IOException, InterruptedException {
    assertThat(script.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).as("it has ended").isTrue();
    return Files.readString(work.resolve("printed"));
  }

  /** Returns the processes of {@link #ENDLESS} that still run, once it has begun. */
  private List<ProcessHandle> endless() throws IOException {
    await().atMost(PATIENCE).until(() -> Files.exists(work.resolve("pids")));
    List<ProcessHandle> found =
        Stream.of(Files.readString(work.resolve("pids")).strip().split(" ", -1))
            .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
            .filter(process -> process.info().command().isPresent()) // a zombie has none
            .toList();
    started.addAll(found);
    return found;
  }

  @Test
  void javaIsFoundWithoutAHomeDirectory() throws IOException, InterruptedException {
    // The JDK is only in a usual place, and the one on the PATH is none.
    Path usual = Files.createDirectory(work.resolve("jvm"));
    Files.move(bin.getParent(), usual.resolve("25"));
    Files.createDirectories(bin);
    program("java", "exit 1");
    Path script = work.resolve("ottla");
    Files.writeString(script, Files.readString(script).replace("/usr/lib/jvm", usual.toString()));

    assertThat(printedBy(serve(Map.of()))).contains("ran ").doesNotContain("unbound variable");
  }

  @Test
  void aPackageUsesItsOwnJavaWhateverJavaHomeSays() throws IOException, InterruptedException {
    Path other = bin.getParent();
    bin = Files.createDirectories(work.resolve("runtime/bin"));
    Files.copy(other.resolve("release"), bin.resolveSibling("release"));
    program("java", "echo its own Java");

    assertThat(printedBy(serve(Map.of("JAVA_HOME", other.toString())))).contains("its own Java");
  }

  @Test
  void theFirstServeBuildsTheCommandLineToo() throws IOException, InterruptedException {
    createCheckout();

    assertThat(printedBy(serve(Map.of()))).contains("-Dottla.version=1.0.0-rc.1 ");

    assertThat(work.resolve("target/ottla-build.log"))
        .content()
        .contains("-pl server,cli,qa/tools ");
  }

  @Test
  void changedSourceInNestedModuleTriggersRebuild() throws IOException, InterruptedException {
    createBuiltCheckout();
    Path source = createOldFile("clients/java/src/main/Client.java");
    Path compilerState =
        createOldFile(
            "clients/java/target/maven-status/maven-compiler-plugin/compile/main/inputFiles.lst");
    assertThat(printedBy(launch("demo", Map.of())))
        .contains("qa/tools/target/ottla-tools.jar")
        .doesNotContain("building");

    Files.writeString(source, "changed");

    assertThat(printedBy(launch("demo", Map.of()))).contains("building");
    assertThat(compilerState).doesNotExist();
  }

  @Test
  void missingModuleIsNotTreatedAsUpToDate() throws IOException, InterruptedException {
    createBuiltCheckout();
    Files.delete(work.resolve("clients/java/pom.xml"));

    assertThat(printedBy(serve(Map.of()))).contains("clients/java/pom.xml", "building");
  }

  @Test
  void helpInUnbuiltCheckoutDoesNotBuild() throws IOException, InterruptedException {
    createCheckout();

    assertThat(printedBy(launch("help", Map.of()))).contains("./ottla serve", "./ottla demo");
    assertThat(work.resolve("target")).doesNotExist();
  }

  @Test
  void packageRejectsTorture() throws IOException, InterruptedException {
    Process script = launch("torture", Map.of());

    assertThat(printedBy(script)).contains("source checkout").doesNotContain("ran ");
    assertThat(script.exitValue()).isOne();
  }

  /**
   * Java would take the former classes from the cache. A package's files are as old as its build.
   */
  @Test
  void aCacheIsMadeAgainForOtherJarsHoweverOldTheyAre() throws IOException, InterruptedException {
    Files.setLastModifiedTime(work.resolve("lib/ottla-server-1.jar"), FileTime.fromMillis(0));
    Path library = Files.writeString(work.resolve("lib/library.jar"), "before");
    Map<String, String> variables = Map.of("HOME", work.toString());
    assertThat(printedBy(serve(variables))).contains("preparing Java");
    assertThat(printedBy(serve(variables))).doesNotContain("preparing Java");

    Files.setLastModifiedTime(Files.writeString(library, "behind"), FileTime.fromMillis(0));

    assertThat(printedBy(serve(variables))).contains("preparing Java");
  }

  @Test
  void aSignalEndsTheTrainingWithTheScript() throws IOException, InterruptedException {
    trainBy(ENDLESS);

    assertThatASignalEndsEverything();

    assertThat(work.resolve("cache")).isEmptyDirectory();
    assertThat(work.resolve("tmp")).isEmptyDirectory();
  }

  @Test
  void aSignalEndsTheBuildWithTheScript() throws IOException, InterruptedException {
    createCheckout();
    program("mvn", ENDLESS);

    assertThatASignalEndsEverything();
  }

  private void assertThatASignalEndsEverything() throws IOException, InterruptedException {
    Process script = serve(Map.of("HOME", work.toString()));
    assertThat(endless()).isNotEmpty();

    script.destroy();

    assertThat(printedBy(script)).doesNotContain("ran ");
    await().atMost(PATIENCE).until(() -> endless().isEmpty());
  }

  @Test
  void aTrainingThatHangsIsGivenUp() throws IOException, InterruptedException {
    trainBy(ENDLESS);
    // Any time is over as soon as the training has begun.
    program("sleep", "until [ -e \"$WORK/pids\" ]; do /bin/sleep 0.05; done");

    Process script = serve(Map.of("HOME", work.toString()));
    endless();

    assertThat(printedBy(script)).contains("io.ottla.server.Main").doesNotContain("AOTCache");
    await().atMost(PATIENCE).until(() -> endless().isEmpty());
  }
}
