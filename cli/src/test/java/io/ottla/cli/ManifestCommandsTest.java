package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManifestCommandsTest {
  private static final String SHORTER_RETENTION =
      """
      {"changes":[{"action":"update","kind":"topic","name":"orders","fields":[
      {"name":"retention_hours","before":"168","after":"1","data_loss":true}]}],"unchanged":2}
      """;

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void globalOptionsMayPrecedeTheCommand() {
    assertThat(
            GlobalOptions.moveAfterCommand(List.of("--url", "u", "apply", "--cluster", "c", "-")))
        .containsExactly("apply", "--url", "u", "--cluster", "c", "-");
  }

  @Test
  void dryRunShowsTheDifferenceAndFailsAsTheRealRunWould() {
    shell.server.stub("POST /manifest", 200, SHORTER_RETENTION);

    Shell.Result result = shell.runWithInput("", "topics: []", "apply", "--dry-run", "-");

    assertThat(result.out())
        .isEqualTo("update topic orders\n  retention_hours: 168 -> 1 (can delete data)\n");
    assertThat(result.err()).contains("1 to change, 2 unchanged", "require --force");
    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(sentBody()).isEqualTo("{\"yaml\":\"topics: []\",\"dry_run\":true}");
  }

  @Test
  void dataLossIsAllowedOnlyByItsOption() {
    shell.server.stub("POST /manifest", 200, "{\"changes\":[],\"unchanged\":0}");

    assertThat(shell.run("apply", "-").exitCode()).isZero();
    assertThat(sentBody()).contains("\"force\":false");
    assertThat(shell.run("apply", "--force", "--yes", "-").exitCode()).isZero();
    assertThat(sentBody()).contains("\"force\":true");
  }

  @Test
  void errorNamesTheInputAndKeepsItsFieldNames() {
    shell.server.stub(
        "POST /manifest",
        400,
        """
        {"code":"invalid_request","retriable":false,"line":3,"detail":"line 3: \\"partitions\\" must be an integer."}
        """);

    assertThat(shell.run("apply", "-").err())
        .startsWith("ottla: standard input: line 3: \"partitions\" must be");
  }

  @Test
  void unreadableFileIsNotSent(@TempDir Path directory) throws IOException {
    Path file =
        Files.write(
            directory.resolve("latin1.yaml"), new byte[] {'a', '\n', (byte) 0xe4, 'b', '\n', 'c'});

    assertThat(shell.run("apply", file.toString()).err())
        .contains("latin1.yaml: line 2: invalid UTF-8");
    assertThat(shell.run("apply", "missing.yaml").err()).contains("cannot read", "missing.yaml");
    assertThat(shell.server.requests()).isEmpty();
  }

  @Test
  void exportPrintsYamlWithoutUrlsByDefault() {
    shell.server.stub("GET /manifest?with_urls=false", 200, "{\"yaml\":\"topics: []\\n\"}");

    assertThat(shell.run("export").out()).isEqualTo("topics: []\n");
  }

  private String sentBody() {
    return shell.server.received().getLast().body();
  }
}
