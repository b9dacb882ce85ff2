package io.ottla.torture.seeded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ottla.testkit.Seeds;
import io.ottla.torture.SeededNodesRun;
import io.ottla.torture.SeededRun;
import io.ottla.torture.combined.CombinedScenario;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import net.bytebuddy.ByteBuddy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that the checkers detect seeded bugs. By default, five bugs are tested. Set {@code
 * -Dottla.bugs} to {@code all} or to a comma-separated list of {@link SeededBug} names to test
 * others.
 */
@Tag("soak")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class SeededBugsIT {
  private static final String ALL = "all";
  private static final int DRILLS = 30;
  private static final String DEFAULT_BUGS =
      "BATCH_DROPPED,KEY_LOST,COMMIT_LOWERED,APPEND_GATE_REMOVED,FORWARDING_LOOP";

  private final long seed = Seeds.current();

  @TempDir private Path directory;

  @Test
  void everySeededBugIsDetected() throws IOException, InterruptedException, URISyntaxException {
    Path agent = buildAgentJar(directory);
    List<String> undetected = new ArrayList<>();
    System.out.printf("seed %d%n%-36s %s%n", seed, "bug", "detected by");
    for (SeededBug bug : selectedBugs()) {
      try {
        DetectionResult result = runWithBug(bug, agent);
        System.out.printf(
            "%-36s %s%s%n", bug, result.detectedBy(), result.hasFired() ? "" : " (did not fire)");
        if (!result.isDetected() || !result.hasFired()) {
          undetected.add(bug + ", fired=" + result.hasFired() + ": " + result.details());
        }
      } catch (IOException e) {
        System.out.printf("%-36s run failed%n", bug);
        undetected.add(bug + ", run failed: " + e);
      }
    }
    assertThat(undetected).as("undetected bugs, seed %d", seed).isEmpty();
  }

  /**
   * The result of a run with one seeded bug.
   *
   * @param hasFired whether the bug took effect; if not, the run is inconclusive
   * @param detectedBy the anomalies that were found, or the name of the dedicated test
   */
  private record DetectionResult(
      boolean isDetected, boolean hasFired, String detectedBy, String details) {
    static DetectionResult of(SeededBug bug, SeededRun.Result result) {
      var anomalies = result.findings().counts().keySet();
      return new DetectionResult(
          anomalies.stream().anyMatch(bug.expectedAnomalies()::contains),
          result.log().contains(Mutations.FIRED_MESSAGE),
          anomalies.toString(),
          result.findings().lines().toString());
    }
  }

  private DetectionResult runWithBug(SeededBug bug, Path agent)
      throws IOException, InterruptedException {
    String option = agentOption(agent, bug + ",DATA");
    return switch (bug.detectionMethod()) {
      case DetectionMethod.SingleNode _ ->
          DetectionResult.of(
              bug,
              new SeededRun(seed, directory, option, bug.eventsPerStep(), bug.expectedAnomalies())
                  .run());
      case DetectionMethod.ThreeNodes _ -> {
        List<String> options = List.of(agentOption(agent, BugAgent.DROP_RESPONSES), option);
        yield DetectionResult.of(
            bug, new SeededNodesRun(seed, directory, options, bug.expectedAnomalies()).run());
      }
      case DetectionMethod.Combined _ -> {
        Run run = Run.of(seed, directory.resolve(bug.name()), false);
        new CombinedScenario(run, Duration.ZERO, 1)
            .execute(run.directory(), List.of(agentOption(agent, bug + ",")));
        String log = Files.readString(run.directory().resolve("node-1/server.log"));
        yield DetectionResult.of(bug, new SeededRun.Result(run.findings(), log));
      }
      case DetectionMethod.Restores _ -> {
        Run run = Run.of(seed, directory.resolve(bug.name()), false);
        new CombinedScenario(run, Duration.ZERO, 3)
            .executeDrills(DRILLS, run.directory(), List.of(agentOption(agent, bug + ",")));
        StringBuilder log = new StringBuilder();
        for (int node = 1; node <= 3; node++) {
          log.append(
              Files.readString(run.directory().resolve("source/node-" + node + "/server.log")));
        }
        yield DetectionResult.of(bug, new SeededRun.Result(run.findings(), log.toString()));
      }
      case DetectionMethod.DedicatedTest(String test) -> {
        ForkedTestRunner runner = new ForkedTestRunner(Path.of("../.."), test);
        ForkedTestRunner.Result baseline = runner.run(Optional.empty());
        if (!baseline.passed()) {
          throw new IOException(test + " fails without the bug: " + baseline.output());
        }
        ForkedTestRunner.Result result = runner.run(Optional.of(bug));
        yield new DetectionResult(
            !result.passed(),
            result.output().contains(Mutations.FIRED_MESSAGE),
            result.passed() ? "nothing" : test,
            result.output());
      }
    };
  }

  /**
   * Runs the three-node scenario without a bug, to rule out false positives. Takes about a minute,
   * or longer on a busy machine.
   */
  @Test
  void nodesWithoutSeededBugPassVerification()
      throws IOException, InterruptedException, URISyntaxException {
    assumeThat(selectedBugNames()).as("runs only with -Dottla.bugs=all").isEqualTo(ALL);
    List<String> options = List.of(agentOption(buildAgentJar(directory), BugAgent.DROP_RESPONSES));

    SeededRun.Result result = new SeededNodesRun(seed, directory, options, Set.of()).run();

    long droppedResponses =
        result.log().lines().filter(Mutations.RESPONSE_DROPPED_MESSAGE::equals).count();
    System.out.printf("nodes without a seeded bug dropped %d responses%n", droppedResponses);
    assertThat(droppedResponses).as("dropped responses").isPositive();
    assertThat(result.findings().lines())
        .as("seed %d; only slow recovery is tolerated, as it never counts as detecting a bug", seed)
        .allMatch(line -> line.startsWith(Anomaly.NOT_RECOVERED.title()));
  }

  private static String agentOption(Path agent, String arguments) {
    return "-javaagent:" + agent + "=" + arguments;
  }

  private static String selectedBugNames() {
    return System.getProperty("ottla.bugs", DEFAULT_BUGS);
  }

  private static List<SeededBug> selectedBugs() {
    String names = selectedBugNames();
    return names.equals(ALL)
        ? List.of(SeededBug.values())
        : List.of(names.split(",", -1)).stream().map(SeededBug::valueOf).toList();
  }

  /**
   * Builds a JAR with the agent and its advice classes, and with Byte Buddy on its manifest class
   * path.
   */
  static Path buildAgentJar(Path directory) throws IOException, URISyntaxException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", BugAgent.class.getName());
    attributes.putValue("Class-Path", location(ByteBuddy.class) + " " + location(Anomaly.class));
    Path jar = directory.resolve("agent.jar");
    Path classes =
        Path.of(BugAgent.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
        var files = Files.walk(classes.resolve("io/ottla/torture/seeded"))) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        out.putNextEntry(new JarEntry(classes.relativize(file).toString().replace('\\', '/')));
        try (InputStream in = Files.newInputStream(file)) {
          in.transferTo(out);
        }
        out.closeEntry();
      }
    }
    return jar;
  }

  private static String location(Class<?> type) throws URISyntaxException {
    return type.getProtectionDomain().getCodeSource().getLocation().toURI().toString();
  }
}
