package io.ottla.architecture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code .ci/soak} in a small repository whose steps are the scripts a, b and c. */
@EnabledOnOs(OS.LINUX)
class SoakTest {
  private static final String GIT_COMMIT =
      "git add -A && git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false"
          + " commit -q --allow-empty -m change";

  @TempDir private Path checkout;

  private record Result(int exitCode, String output) {
    List<String> startedSteps() {
      return output
          .lines()
          .filter(line -> line.matches("== [abc]:.*"))
          .map(line -> line.substring(3, 4))
          .toList();
    }
  }

  @BeforeEach
  void createRepository() throws Exception {
    Path root = SourceTree.read().root();
    for (String script :
        List.of(".ci/soak", ".gitignore", "qa/checks/steps.sh", "qa/checks/record.sh")) {
      write(script, Files.readString(root.resolve(script)));
    }
    write("ottla", "find_jdk() { echo jdk; }");
    write("qa/checks/build", "#!/bin/sh");
    write(
        "qa/checks/soak-steps.sh",
        "for_each_step() { local name; for name in a b c; do $1 $name bash target/$name; done; }");
    for (String step : List.of("a", "b", "c")) {
      setStep(step, "exit 0");
    }
    run("chmod +x .ci/soak qa/checks/build && git init -q && " + GIT_COMMIT);
  }

  @Test
  void recordsOnlyAPassAsPassed() throws Exception {
    setStep("b", "exit 77");
    setStep("c", "exit 3");

    Result soak = run(".ci/soak 60");

    String commit = run("git rev-parse --short=12 HEAD").output().strip();
    assertThat(soak.exitCode()).isEqualTo(1);
    assertThat(soak.output()).contains("1 passed, 1 failed, 1 skipped, 0 not run");
    assertThat(run(".ci/soak --list").output())
        .containsPattern("(?m)^a +20\\S+ +" + commit + " +\\d+ +passed")
        .containsPattern("(?m)^b +- +- +- +skipped")
        .containsPattern("(?m)^c +- +- +- +failed");
    assertThat(run("git status --porcelain").output()).as("changes to the checkout").isEmpty();
  }

  @Test
  void runsTheOldestStepFirst() throws Exception {
    write(
        ".ci/soak-results.tsv",
        """
        header
        a\t2026-12-31T00:00:00Z\t1111\t5\tpassed\t1111
        b\t2026-11-30T00:00:00Z\t2222\t5\tpassed\t2222\
        """);

    assertThat(run(".ci/soak 60").startedSteps()).containsExactly("c", "b", "a");
  }

  @Test
  void resumesWithTheInterruptedStep() throws Exception {
    setStep("b", "echo $$ >target/step; kill $(<target/soak.pid); exec sleep 3600");
    Result interrupted = run("echo $$ >target/soak.pid; exec .ci/soak 60");
    setStep("b", "exit 0");

    assertThat(interrupted.exitCode()).isEqualTo(130);
    assertThat(run("kill -0 $(<target/step)").exitCode()).as("the step has ended").isNotZero();
    assertThat(run(".ci/soak 60").startedSteps()).containsExactly("b", "c", "a");
  }

  @Test
  void refusesToRunBesideTheStepOfAKilledSoak() throws Exception {
    setStep("a", "echo $$ >target/step; kill -KILL $(<target/soak.pid); exec sleep 600");
    run("echo $$ >target/soak.pid; exec .ci/soak a");

    Result second = run(".ci/soak b");
    run("kill $(<target/step)");

    assertThat(second.exitCode()).isEqualTo(1);
    assertThat(second.output()).contains("is running in this checkout");
  }

  @Test
  void failedStepRunsLastUntilTheNextCommit() throws Exception {
    setStep("a", "exit 1");
    run(".ci/soak 60");

    assertThat(run(".ci/soak 60").startedSteps()).containsExactly("b", "c", "a");
    assertThat(run(".ci/soak b").output()).contains("Not run again: a");
    assertThat(run(GIT_COMMIT + " && .ci/soak 60").startedSteps()).startsWith("a");
  }

  @Test
  void recordsNothingForUncommittedChanges() throws Exception {
    write("New.java", "");

    Result soak = run(".ci/soak a");

    assertThat(soak.exitCode()).isZero();
    assertThat(soak.output()).contains("not be recorded");
    assertThat(run(".ci/soak --list").output()).doesNotContain(" passed ");
  }

  @Test
  void soakWhoseStepsWereAllSkippedHasNotPassed() throws Exception {
    setStep("a", "exit 77");

    assertThat(run(".ci/soak a").exitCode()).isEqualTo(77);
  }

  @Test
  void rejectsBadArguments() throws Exception {
    for (String arguments : List.of("", "0", "d", "5 a", "--scale 61 a", "--list 5", "--seed")) {
      assertThat(run(".ci/soak " + arguments).exitCode()).as(arguments).isEqualTo(2);
    }
  }

  private void setStep(String name, String script) throws IOException {
    write("target/" + name, script);
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(checkout.resolve(file).getParent());
    Files.writeString(checkout.resolve(file), text + "\n");
  }

  private Result run(String command) throws IOException, InterruptedException {
    Path output = checkout.resolve("target/output");
    Process process =
        new ProcessBuilder("bash", "-c", command)
            .directory(checkout.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    return new Result(process.waitFor(), Files.readString(output, UTF_8));
  }
}
