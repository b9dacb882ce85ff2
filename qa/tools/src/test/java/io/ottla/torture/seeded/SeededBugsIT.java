package io.ottla.torture.seeded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ottla.torture.SeededNodesRun;
import io.ottla.torture.SeededRun;
import io.ottla.torture.history.Anomaly;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import net.bytebuddy.ByteBuddy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A checker that has never gone red proves nothing. {@code -Dottla.bugs=all} tries every bug,
 * {@code -Dottla.bugs=} and their names some of them; else there are five.
 */
@Tag("slow")
class SeededBugsIT {
  private static final String ALL = "all";
  private static final String SOME =
      "BATCH_DROPPED,KEY_LOST,COMMIT_LOWERED,GATE_REMOVED,REQUEST_GOES_ROUND";

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());

  @TempDir private Path directory;

  @Test
  void everySeededBugIsConvicted() throws IOException, InterruptedException, URISyntaxException {
    Path agent = agentJar(directory);
    List<String> free = new ArrayList<>();
    System.out.printf("seed %d%n%-36s %s%n", seed, "bug", "convicted by");
    for (SeededBug bug : chosen()) {
      try {
        Verdict verdict = tried(bug, agent);
        System.out.printf(
            "%-36s %s%s%n", bug, verdict.by(), verdict.hasFired() ? "" : " (did not fire)");
        if (!verdict.isGuilty() || !verdict.hasFired()) {
          free.add(bug + ", fired " + verdict.hasFired() + ": " + verdict.details());
        }
      } catch (IOException e) {
        System.out.printf("%-36s the run broke%n", bug);
        free.add(bug + ", the run broke: " + e);
      }
    }
    assertThat(free).as("bugs that were not convicted, seed %d", seed).isEmpty();
  }

  /**
   * What came of a trial.
   *
   * @param by what was found
   * @param hasFired whether the bug had an effect; otherwise, nothing is shown
   */
  private record Verdict(boolean isGuilty, boolean hasFired, String by, String details) {
    static Verdict of(SeededBug bug, SeededRun.Ended ended) {
      var found = ended.findings().counts().keySet();
      return new Verdict(
          found.stream().anyMatch(bug.convictedBy()::contains),
          ended.log().contains(Mutations.FIRED),
          found.toString(),
          ended.findings().lines().toString());
    }
  }

  private Verdict tried(SeededBug bug, Path agent) throws IOException, InterruptedException {
    String option = option(agent, bug + ",DATA");
    return switch (bug.trial()) {
      case Trial.OneServer _ ->
          Verdict.of(
              bug, new SeededRun(seed, directory, option, bug.events(), bug.convictedBy()).run());
      case Trial.ThreeNodes _ -> {
        List<String> options = List.of(option(agent, BugAgent.LOSE_ANSWERS), option);
        yield Verdict.of(
            bug, new SeededNodesRun(seed, directory, options, bug.convictedBy()).run());
      }
      case Trial.OfDuty(String test) -> {
        DutyTest duty = new DutyTest(Path.of("../.."), test);
        DutyTest.Ended innocent = duty.run(Optional.empty());
        if (!innocent.hasPassed()) {
          throw new IOException(test + " fails without the bug: " + innocent.printed());
        }
        DutyTest.Ended ended = duty.run(Optional.of(bug));
        yield new Verdict(
            !ended.hasPassed(), ended.printed().contains(Mutations.FIRED), test, ended.printed());
      }
    };
  }

  /** The attack that convicts nodes with a bug. It takes a minute, and more on a busy machine. */
  @Test
  void nodesWithoutABugAreAcquitted() throws IOException, InterruptedException, URISyntaxException {
    assumeThat(names()).as("-Dottla.bugs=all asks for this").isEqualTo(ALL);
    List<String> options = List.of(option(agentJar(directory), BugAgent.LOSE_ANSWERS));

    SeededRun.Ended ended = new SeededNodesRun(seed, directory, options, Set.of()).run();

    long lost = ended.log().lines().filter(Mutations.ANSWER_LOST::equals).count();
    System.out.printf("nodes without a bug lost %d answers%n", lost);
    assertThat(lost).as("lost answers").isPositive();
    assertThat(ended.findings().lines())
        .as("seed %d; that a node is slow convicts no bug either", seed)
        .allMatch(line -> line.startsWith(Anomaly.NOT_HEALED.title()));
  }

  private static String option(Path agent, String arguments) {
    return "-javaagent:" + agent + "=" + arguments;
  }

  private static String names() {
    return System.getProperty("ottla.bugs", SOME);
  }

  private static List<SeededBug> chosen() {
    String names = names();
    return names.equals(ALL)
        ? List.of(SeededBug.values())
        : List.of(names.split(",", -1)).stream().map(SeededBug::valueOf).toList();
  }

  /** The agent, its advices and where Byte Buddy is. */
  static Path agentJar(Path directory) throws IOException, URISyntaxException {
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
