package io.ottla.architecture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code qa/checks/lint-base} in clones of a repository whose branch main has the commits
 * "release", "older" and "newest".
 */
@EnabledOnOs(OS.LINUX)
class LintBaseTest {
  private static final String COMMIT_FUNCTION =
      """
      commit() {
        touch "$1" && git add -A
        git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit -qm "$1"
      }
      """;

  @TempDir private Path directory;

  @BeforeEach
  void createRepositoryAndClone() throws Exception {
    run(
        """
        git init -q -b main origin && cd origin && mkdir -p qa/checks
        cp "$ROOT"/qa/checks/{lint-base,upgrade-from} qa/checks
        echo '## 1.0.0' >CHANGELOG.md
        commit release && commit older && commit newest
        git clone -q . ../clone
        """);
  }

  @Test
  void branchIsComparedWithItsMergeBase() throws Exception {
    assertThat(baseAfter("git checkout -qb topic HEAD^ && commit mine")).isEqualTo("older");
  }

  @Test
  void branchWithoutARemoteIsComparedWithTheLocalMain() throws Exception {
    assertThat(baseAfter("git remote remove origin && git checkout -qb topic && commit mine"))
        .isEqualTo("newest");
  }

  @Test
  void unpushedCommitsOfMainAreComparedWithTheRemote() throws Exception {
    assertThat(baseAfter("commit first && commit second")).isEqualTo("newest");
  }

  @Test
  void uncommittedChangesAreComparedWithTheRemote() throws Exception {
    assertThat(baseAfter("touch New.java")).isEqualTo("newest");
  }

  @Test
  void freshCloneOfMainIsComparedWithTheRelease() throws Exception {
    assertThat(baseAfter("true")).isEqualTo("release");
    assertThat(baseAfter("git checkout -q --detach")).isEqualTo("release");
  }

  @Test
  void mainWithoutARemoteIsComparedWithTheRelease() throws Exception {
    assertThat(baseAfter("git remote remove origin")).isEqualTo("release");
    assertThat(baseAfter("commit mine && touch New.java")).isEqualTo("release");
  }

  @Test
  void shallowCloneOfMainHasNoBase() throws Exception {
    assertThat(baseAfter("git clone -q --depth 1 \"file://$PWD\" ../shallow && cd ../shallow"))
        .isEmpty();
  }

  /** Returns the subject of the base commit, or the empty string if there is none. */
  private String baseAfter(String commands) throws IOException, InterruptedException {
    return run(
        """
        cd clone
        %s
        qa/checks/lint-base | xargs -r git log -1 --format=%%s
        """
            .formatted(commands));
  }

  private String run(String script) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-eo", "pipefail", "-c", COMMIT_FUNCTION + script)
            .directory(directory.toFile())
            .redirectErrorStream(true);
    builder.environment().put("ROOT", SourceTree.read().root().toString());
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
