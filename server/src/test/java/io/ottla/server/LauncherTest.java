package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.memory.ProcessMemory;
import io.ottla.server.config.Settings;
import io.ottla.server.config.TestConfigurations;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the {@code ./ottla} launcher, with shell scripts as stubs for Java and Maven. */
class LauncherTest {
  /** A script that hangs and has a child process, as Maven may have. */
  private static final String HANGING_SCRIPT =
      "/bin/sleep 600 & echo $$ $! >\"$WORK/pids.new\"; mv \"$WORK/pids.new\" \"$WORK/pids\"; wait";

  private static final String CACHE_SCRIPT =
      "for a; do case $a in *AOTCache=*) echo \"$*\" >\"${a#*=}\";; esac; done";

  /** The root of the installation or checkout. Its name has a space. */
  private Path workDirectory;

  private final List<ProcessHandle> startedProcesses = new ArrayList<>();
  private Path bin;
  private Path kernelFiles;

  @BeforeEach
  void install(@TempDir Path temporary) throws IOException {
    workDirectory = Files.createDirectory(temporary.toRealPath().resolve("work directory"));
    // The launcher reads the kernel's files from a test's directory, where none exists by default.
    kernelFiles = temporary;
    Files.writeString(
        workDirectory.resolve("ottla"),
        Files.readString(Path.of("../ottla"))
            .replaceAll("/proc/|/sys/fs/", "'" + temporary + "'$0"));
    Files.createFile(
        Files.createDirectory(workDirectory.resolve("lib")).resolve("ottla-server-1.jar"));
    Files.createDirectory(workDirectory.resolve("tmp"));
    bin = Files.createDirectories(workDirectory.resolve("jdk/bin"));
    Files.writeString(bin.resolveSibling("release"), "JAVA_VERSION=\"25\"\n");
    stubAotTraining("exit 0");
  }

  @AfterEach
  void killRemainingProcesses() {
    startedProcesses.forEach(ProcessHandle::destroyForcibly);
  }

  private void stubProgram(String name, String body) throws IOException {
    Path file = Files.writeString(bin.resolve(name), "#!/bin/sh\n" + body + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  private void stubAotTraining(String body) throws IOException {
    stubProgram("java", "case \"$*\" in *AOTMode*) " + body + ";; *) echo \"ran $*\";; esac");
  }

  private Process serve(Map<String, String> environment) throws IOException {
    return launch("serve", environment);
  }

  private Path createOldFile(String name) throws IOException {
    Path file = workDirectory.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.setLastModifiedTime(Files.createFile(file), FileTime.fromMillis(0));
  }

  /** Turns the installation into an unbuilt checkout with one nested module. */
  private void createCheckout() throws IOException {
    Files.writeString(
        workDirectory.resolve("pom.xml"),
        "<version>1.0.0-rc.1</version><modules><module>clients/java</module></modules>");
    Files.setLastModifiedTime(workDirectory.resolve("pom.xml"), FileTime.fromMillis(0));
    createOldFile("clients/java/pom.xml");
    Files.createDirectory(workDirectory.resolve("build"));
    for (String script : List.of("build/checkout.sh", "build/start-up-cache")) {
      Files.copy(Path.of("..", script), workDirectory.resolve(script));
    }
    stubProgram("javac", "exit 1");
    stubProgram("mvn", "echo \"$JAVA_HOME $*\"");
  }

  private void createBuiltCheckout() throws IOException {
    createCheckout();
    createOldFile("server/target/ottla-server.jar");
    createOldFile("server/target/lib/library.jar");
    createOldFile("cli/target/ottla-cli.jar");
    createOldFile("cli/target/lib/ottla-workloads-1.jar");
  }

  private Process launch(String command, Map<String, String> environment) throws IOException {
    return runScript("ottla", command, environment);
  }

  private Process createStartUpCache() throws IOException {
    return runScript("build/start-up-cache", "", Map.of());
  }

  private Process runScript(String script, String argument, Map<String, String> environment)
      throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder("bash", workDirectory.resolve(script).toString(), argument)
            .redirectErrorStream(true)
            .redirectOutput(workDirectory.resolve("printed").toFile());
    builder.environment().clear();
    builder.environment().put("PATH", bin + ":" + System.getenv("PATH"));
    builder.environment().put("WORK", workDirectory.toString());
    builder.environment().put("TMPDIR", workDirectory.resolve("tmp").toString());
    builder.environment().put("CACHE_DIRECTORY", workDirectory.resolve("cache").toString());
    builder.environment().putAll(environment);
    Process launcher = builder.start();
    startedProcesses.add(launcher.toHandle());
    return launcher;
  }

  private String awaitOutput(Process launcher) throws IOException, InterruptedException {
    assertThat(launcher.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS))
        .as("launcher exited")
        .isTrue();
    return Files.readString(workDirectory.resolve("printed"));
  }

  /**
   * Waits until {@link #HANGING_SCRIPT} has started, and returns those of its processes that are
   * still running.
   */
  private List<ProcessHandle> hangingProcesses() throws IOException {
    await().until(() -> Files.exists(workDirectory.resolve("pids")));
    List<ProcessHandle> processes =
        Stream.of(Files.readString(workDirectory.resolve("pids")).strip().split(" ", -1))
            .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
            .filter(process -> process.info().command().isPresent()) // excludes zombies
            .toList();
    startedProcesses.addAll(processes);
    return processes;
  }

  @Test
  void workerAsProcessOneLeavesNoZombies() throws IOException, InterruptedException {
    // Like the JVM, cat collects no orphans. It ends once the orphan's process id is gone.
    Process launcher =
        workAsProcessOne(
            """
            mkfifo "$WORK/fifo" "$WORK/result"
            (
              orphan=$(sh -c 'cat "$WORK/fifo" >/dev/null & echo $!')
              until [ "$(cat /proc/$$/comm)" = cat ]; do sleep 0.05; done
              : >"$WORK/fifo"
              while kill -0 "$orphan" 2>/dev/null; do sleep 0.05; done
              echo collected >"$WORK/result"
            ) &
            exec cat "$WORK/result"
            """);

    assertThat(awaitOutput(launcher)).isEqualTo("collected\n");
  }

  @Test
  void workerAsProcessOneGetsEachSignalAndReturnsItsExitCode()
      throws IOException, InterruptedException {
    Process launcher =
        workAsProcessOne(
            """
            trap 'echo first; trap "echo second; exit 7" TERM; kill -TERM 1' TERM
            kill -TERM 1
            while true; do sleep 0.05; done
            """);

    assertThat(awaitOutput(launcher)).isEqualTo("first\nsecond\n");
    assertThat(launcher.exitValue()).isEqualTo(7);
  }

  /** Runs {@code ottla work} in a new PID namespace, with a script in place of the JVM. */
  private Process workAsProcessOne(String script) throws IOException, InterruptedException {
    String unshare = "unshare --user --map-root-user --pid --fork --mount-proc --kill-child";
    assumeThat(new ProcessBuilder("sh", "-c", unshare + " true").start().waitFor())
        .as("no PID namespaces")
        .isZero();
    stubAotTraining("exit 0;; *io.ottla.cli.Main*) " + script);
    Files.writeString(
        workDirectory.resolve("init"),
        "exec " + unshare + " bash \"$WORK/ottla\" --url URL --json work q -- true");
    return runScript("init", "", Map.of());
  }

  @Test
  void findsJavaWhenHomeVariableIsUnset() throws IOException, InterruptedException {
    // The only JDK is in a standard install location; the java on the PATH is unusable.
    Path jvmDirectory = Files.createDirectory(workDirectory.resolve("jvm"));
    Files.move(bin.getParent(), jvmDirectory.resolve("25"));
    Files.createDirectories(bin);
    stubProgram("java", "exit 1");
    Path launcher = workDirectory.resolve("ottla");
    Files.writeString(
        launcher, Files.readString(launcher).replace("/usr/lib/jvm", "'" + jvmDirectory + "'"));

    assertThat(awaitOutput(serve(Map.of()))).contains("ran ").doesNotContain("unbound variable");
  }

  @Test
  void bundledRuntimeTakesPrecedenceOverJavaHome() throws IOException, InterruptedException {
    Path systemJdk = bin.getParent();
    bin = Files.createDirectories(workDirectory.resolve("runtime/bin"));
    Files.copy(systemJdk.resolve("release"), bin.resolveSibling("release"));
    stubProgram("java", "echo its own Java");

    assertThat(awaitOutput(serve(Map.of("JAVA_HOME", systemJdk.toString()))))
        .contains("its own Java");
  }

  @Test
  void backupCommandsUseTheMemorySetting() throws IOException, InterruptedException {
    assertThat(awaitOutput(launch("backup", Map.of("OTTLA_MEMORY", "2GiB"))))
        .containsPattern("-Xmx512m .*-Xmx1024m ");
  }

  @Test
  void backupCommandsRejectAnInvalidMemorySetting() throws IOException, InterruptedException {
    assertThat(awaitOutput(launch("backup", Map.of("OTTLA_MEMORY", "399MiB"))))
        .contains("from 400MiB")
        .doesNotContain("ran ");
  }

  @ParameterizedTest
  @CsvSource({
    "'', 512",
    "400MiB, 133",
    "1023MiB, 341",
    "01GiB, 341",
    "2097152KiB, 1024",
    "5368709121B, 3072",
    "1TiB, 698709"
  })
  void launcherAndServerDeriveTheSameHeap(String memory, long heapMib) throws Exception {
    String output = awaitOutput(serve(Map.of("OTTLA_MEMORY", memory)));
    long memoryBytes =
        TestConfigurations.of("--memory", memory.isEmpty() ? "1280MiB" : memory)
            .get(Settings.MEMORY);

    assertThat(output).contains("-Xms64m -Xmx" + heapMib + "m ");
    assertThat(ProcessMemory.heapBytes(memoryBytes)).isEqualTo(heapMib << 20);
  }

  @Test
  void startsWithAJdkThatLacksTheDiagnosticOptions() throws Exception {
    stubAotTraining(CACHE_SCRIPT);
    assertThat(awaitOutput(serve(Map.of()))).contains("AOTCache", "-XX:Tier2ProfileDelayFactor=1");

    Files.writeString(bin.resolveSibling("release"), "JAVA_VERSION=\"25.0.99\"\n");
    stubProgram(
        "java",
        "case \"$*\" in *DelayFactor*) exit 1;; *AOTMode*) %s;; *) echo \"ran $*\";; esac"
            .formatted(CACHE_SCRIPT));

    assertThat(awaitOutput(serve(Map.of()))).contains("ran ").doesNotContain("AOTCache");
  }

  @Test
  void memorySelectsTheCollectorAndTheCompiler() throws Exception {
    String[] small = {"-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"};

    assertThat(awaitOutput(serve(Map.of("OTTLA_MEMORY", "1023MiB")))).contains(small);
    assertThat(awaitOutput(serve(Map.of("OTTLA_MEMORY", "1GiB"))))
        .contains("-XX:+UseG1GC")
        .doesNotContain(small);
    assertThat(
            awaitOutput(serve(Map.of("OTTLA_MEMORY", "400MiB", "OTTLA_JAVA_OPTS", "-XX:+UseG1GC"))))
        .doesNotContain("Serial");
  }

  @ParameterizedTest
  @CsvSource({
    "8192, 0::/, memory.max, max, 1280",
    "8192, 0::/, memory.max, 4294967296, 1280",
    "8192, 0::/, memory.max, 536870912, 512",
    "8192, 0::/, memory.max, 268435456, 400",
    "8192, 0::/slice/unit, slice/unit/memory.max, 536870912, 512",
    "8192, 0::/slice/unit, slice/memory.max, 536870912, 512",
    "8192, 0::/slice/unit, other/memory.max, 536870912, 1280",
    "8192, 4:memory:/docker/id, memory/memory.limit_in_bytes, 536870912, 512",
    "8192, 4:memory:/, memory/memory.limit_in_bytes, 9223372036854771712, 1280",
    "960, 0::/, memory.max, 1073741824, 832",
    "470, 0::/, memory.max, max, 400"
  })
  void defaultMemoryFollowsTheLowestLimit(
      int machineMib, String group, String file, String limit, int expectedMib) throws Exception {
    writeKernelFile("proc/meminfo", "MemTotal:   " + machineMib * 1024 + " kB\nMemFree: 1 kB");
    writeKernelFile("proc/self/cgroup", "1:cpu,cpuacct:/other\n" + group);
    writeKernelFile("sys/fs/cgroup/" + file, limit);

    assertThat(awaitOutput(launch("config", Map.of())))
        .contains("-Dottla.default.memory=" + expectedMib + "MiB ");
  }

  @ParameterizedTest
  @CsvSource({"serve", "recover", "backup"})
  void heapFollowsASmallMachineUnlessMemoryIsSet(String command) throws Exception {
    writeKernelFile("proc/meminfo", "MemTotal: 480000 kB");

    assertThat(awaitOutput(launch(command, Map.of()))).containsPattern("-Xmx133m (?!.*-Xmx)");
    assertThat(awaitOutput(launch(command, Map.of("OTTLA_MEMORY", "2GiB")))).contains("-Xmx1024m");
  }

  private void writeKernelFile(String name, String text) throws IOException {
    Path file = kernelFiles.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text + "\n");
  }

  @Test
  void smallProfileTrainsBrieflyUnlessTheFullCacheExists() throws Exception {
    Files.setLastModifiedTime(
        workDirectory.resolve("lib/ottla-server-1.jar"), FileTime.fromMillis(0));
    stubAotTraining(CACHE_SCRIPT);
    Map<String, String> small = Map.of("OTTLA_MEMORY", "400MiB");

    assertThat(awaitOutput(serve(small))).contains("preparing Java", "/server-small-1.aot");
    assertThat(awaitOutput(serve(Map.of()))).contains("preparing Java", "/server-1.aot");
    assertThat(awaitOutput(serve(small))).contains("/server-1.aot").doesNotContain("preparing");

    assertThat(workDirectory.resolve("cache/server-small-1.aot")).content().contains("brief=true");
    assertThat(workDirectory.resolve("cache/server-1.aot")).content().doesNotContain("brief=true");
  }

  @Test
  void memoryOutsideTheHeapIsBounded() throws IOException, InterruptedException {
    Path file = Files.writeString(workDirectory.resolve("ottla.yaml"), "port: 1\nmemory: '2GiB'\n");

    assertThat(awaitOutput(serve(Map.of("OTTLA_CONFIG", file.toString()))))
        .contains(
            "-Xmx1024m",
            "MaxDirectMemorySize=537m",
            "MaxMetaspaceSize=160m",
            "ReservedCodeCacheSize=96m");
  }

  @Test
  void memoryBelowTheMinimumIsLeftToTheServerToReject() throws IOException, InterruptedException {
    assertThat(awaitOutput(serve(Map.of("OTTLA_MEMORY", "399MiB"))))
        .contains("ran ")
        .doesNotContain("-Xms");
    assertThatThrownBy(() -> TestConfigurations.of("--memory", "399MiB"))
        .hasMessageContaining("from 400MiB");
  }

  @Test
  void customHeapGetsNoLimitsThatWereDerivedForAnother() throws IOException, InterruptedException {
    assertThat(awaitOutput(serve(Map.of("OTTLA_JAVA_OPTS", "-Xmx8g"))))
        .contains("-Xmx8g")
        .doesNotContain("MaxDirectMemorySize");
  }

  @Test
  void firstServeAlsoBuildsCli() throws IOException, InterruptedException {
    createCheckout();

    assertThat(awaitOutput(serve(Map.of()))).contains("-Dottla.version=1.0.0-rc.1 ");

    assertThat(workDirectory.resolve("target/ottla-build.log"))
        .content()
        .startsWith(bin.getParent() + " ")
        .contains("-pl server,cli,qa/tools ");
  }

  @Test
  void longBuildReportsElapsedTime() throws IOException, InterruptedException {
    createCheckout();
    stubProgram("sleep", "/bin/sleep 0.05");
    stubProgram("mvn", "until grep -q 'still building' \"$WORK/printed\"; do sleep; done");

    assertThat(awaitOutput(serve(Map.of()))).containsSubsequence("still building", "ran ");
  }

  @Test
  void secondCommandWaitsForRunningBuild() throws IOException, InterruptedException {
    createCheckout();
    stubProgram("sleep", "/bin/sleep 0.05");
    stubProgram("mvn", HANGING_SCRIPT);
    Process first = serve(Map.of());
    hangingProcesses();
    Path printed = workDirectory.resolve("printed");
    Files.delete(printed);
    Files.delete(bin.resolve("mvn"));
    stubProgram("mvn", "exit 0");

    Process second = serve(Map.of());
    await().until(() -> Files.readString(printed).contains("still waiting"));
    assertThat(printed).content().doesNotContain("building");
    first.destroy();

    assertThat(awaitOutput(second)).contains("ran ");
  }

  @Test
  void checkoutUsesAotCacheOnlyOnRequestAndUntilJarsChange()
      throws IOException, InterruptedException {
    createBuiltCheckout();
    stubAotTraining(CACHE_SCRIPT);
    assertThat(awaitOutput(serve(Map.of()))).contains("ran ").doesNotContain("AOTCache");

    assertThat(awaitOutput(createStartUpCache())).contains("creating");
    assertThat(awaitOutput(createStartUpCache())).isEmpty();
    assertThat(awaitOutput(serve(Map.of())))
        .contains("-XX:AOTCache=" + workDirectory.resolve("server/target/ottla-server.aot"));

    Files.writeString(workDirectory.resolve("server/target/ottla-server.jar"), "changed");

    assertThat(awaitOutput(serve(Map.of()))).contains("ran ").doesNotContain("AOTCache");
  }

  @Test
  void checkoutRecordsClassesOnlyIfTheJvmCanUseTheArchiveOfItsJdk() throws Exception {
    String option = "RecordDynamicDumpInfo";
    createBuiltCheckout();
    stubAotTraining(CACHE_SCRIPT);
    Map<String, String> standard = Map.of("OTTLA_MEMORY", "1GiB");
    assertThat(awaitOutput(serve(standard))).contains("ran ").doesNotContain(option);

    Path libraries = Files.createDirectories(bin.resolveSibling("lib/server"));
    Files.createFile(libraries.resolve("classes.jsa"));

    assertThat(awaitOutput(serve(standard))).contains(option);
    for (Map<String, String> environment :
        List.of(Map.of("OTTLA_JAVA_OPTS", "-Xshare:off"), Map.of("OTTLA_MEMORY", "64GiB"))) {
      assertThat(awaitOutput(serve(environment))).contains("ran ").doesNotContain(option);
    }
  }

  @Test
  void failedRequestForAotCacheIsReported() throws IOException, InterruptedException {
    createBuiltCheckout();
    stubAotTraining("echo reason >&2; exit 1");

    Process training = createStartUpCache();

    assertThat(awaitOutput(training)).contains("start-up-training.log");
    assertThat(training.exitValue()).isOne();
    assertThat(workDirectory.resolve("server/target/start-up-training.log")).hasContent("reason");
  }

  @Test
  void changedSourceInNestedModuleTriggersRebuild() throws IOException, InterruptedException {
    createBuiltCheckout();
    Path source = createOldFile("clients/java/src/main/Client.java");
    assertThat(awaitOutput(launch("demo", Map.of())))
        .contains("cli/target/ottla-cli.jar")
        .doesNotContain("building");

    Files.writeString(source, "changed");

    assertThat(awaitOutput(launch("demo", Map.of()))).contains("building");
  }

  @Test
  void missingModuleIsNotTreatedAsUpToDate() throws IOException, InterruptedException {
    createBuiltCheckout();
    Files.delete(workDirectory.resolve("clients/java/pom.xml"));

    assertThat(awaitOutput(serve(Map.of()))).contains("clients/java/pom.xml", "building");
  }

  @Test
  void helpInUnbuiltCheckoutDoesNotBuild() throws IOException, InterruptedException {
    createCheckout();

    assertThat(awaitOutput(launch("help", Map.of()))).contains("./ottla serve", "./ottla demo");
    assertThat(workDirectory.resolve("target")).doesNotExist();
  }

  @Test
  void toolsOfAPackageAreNotOnTheServersClassPath() throws IOException, InterruptedException {
    assertThat(awaitOutput(launch("demo", Map.of()))).contains("/lib/tools/*");
    assertThat(awaitOutput(serve(Map.of()))).contains("/lib/*").doesNotContain("/lib/tools");
  }

  @Test
  void serversJarPrecedesKafkasOnTheClassPathOfTheTools() throws IOException, InterruptedException {
    createBuiltCheckout();

    assertThat(awaitOutput(launch("demo", Map.of())))
        .contains("-cp " + workDirectory.resolve("server/target/ottla-server.jar") + ":");
  }

  @Test
  void packageRejectsTorture() throws IOException, InterruptedException {
    Process launcher = launch("torture", Map.of());

    assertThat(awaitOutput(launcher)).contains("source checkout").doesNotContain("ran ");
    assertThat(launcher.exitValue()).isOne();
  }

  /**
   * A stale cache would make the JVM load the old classes. Modification times cannot detect an
   * upgrade, because packaged files carry their build time.
   */
  @Test
  void aotCacheIsRebuiltWhenJarsChangeRegardlessOfTimestamps()
      throws IOException, InterruptedException {
    Files.setLastModifiedTime(
        workDirectory.resolve("lib/ottla-server-1.jar"), FileTime.fromMillis(0));
    Path library = Files.writeString(workDirectory.resolve("lib/library.jar"), "before");
    Map<String, String> environment = Map.of("HOME", workDirectory.toString());
    assertThat(awaitOutput(serve(environment))).contains("preparing Java");
    assertThat(awaitOutput(serve(environment))).doesNotContain("preparing Java");

    Files.setLastModifiedTime(Files.writeString(library, "behind"), FileTime.fromMillis(0));

    assertThat(awaitOutput(serve(environment))).contains("preparing Java");
  }

  @Test
  void serversJarPrecedesTheLibrariesOfAnInstallation() throws IOException, InterruptedException {
    assertThat(awaitOutput(serve(Map.of())))
        .contains("-cp %1$s/lib/ottla-server-1.jar:%1$s/lib/* ".formatted(workDirectory));
  }

  @Test
  void signalToLauncherTerminatesAotTraining() throws IOException, InterruptedException {
    stubAotTraining(HANGING_SCRIPT);

    assertSignalTerminatesChildProcesses();

    assertThat(workDirectory.resolve("cache")).isEmptyDirectory();
    assertThat(workDirectory.resolve("tmp")).isEmptyDirectory();
  }

  @Test
  void signalToLauncherTerminatesBuild() throws IOException, InterruptedException {
    createCheckout();
    stubProgram("mvn", HANGING_SCRIPT);

    assertSignalTerminatesChildProcesses();
  }

  private void assertSignalTerminatesChildProcesses() throws IOException, InterruptedException {
    Process launcher = serve(Map.of("HOME", workDirectory.toString()));
    assertThat(hangingProcesses()).isNotEmpty();

    launcher.destroy();

    assertThat(awaitOutput(launcher)).doesNotContain("ran ");
    await().until(() -> hangingProcesses().isEmpty());
  }

  @Test
  void hangingAotTrainingTimesOut() throws IOException, InterruptedException {
    stubAotTraining(HANGING_SCRIPT);
    // Stub sleep so that any timeout expires as soon as the training has started.
    stubProgram("sleep", "until [ -e \"$WORK/pids\" ]; do /bin/sleep 0.05; done");

    Process launcher = serve(Map.of("HOME", workDirectory.toString()));
    hangingProcesses();

    assertThat(awaitOutput(launcher)).contains("io.ottla.server.Main").doesNotContain("AOTCache");
    await().until(() -> hangingProcesses().isEmpty());
  }
}
