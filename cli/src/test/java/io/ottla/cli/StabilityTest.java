package io.ottla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.http.handler.metrics.Metric;
import io.ottla.http.handler.page.PageRoutes;
import io.ottla.platform.stability.Stability;
import io.ottla.server.config.Settings;
import io.ottla.state.metadata.TopicSetting;
import io.ottla.testkit.stability.HttpSurface;
import io.ottla.testkit.stability.JavaSurface;
import io.ottla.testkit.stability.Releases;
import io.ottla.testkit.stability.ScriptSurface;
import io.ottla.testkit.stability.Surface;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * Enforces {@code docs/reference/stability.md}: everything has a level, and nothing that was stable
 * in the latest final release has changed incompatibly without an upgrade step. {@code
 * -Dottla.renew} writes the baseline.
 */
@Tag("merge")
class StabilityTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Surface SURFACE = new Surface();

  @BeforeAll
  static void readSurface() throws IOException {
    try (InputStream in = PageRoutes.class.getResourceAsStream("openapi.yaml")) {
      HttpSurface.addTo(SURFACE, new String(in.readAllBytes(), UTF_8));
    }

    OutputStream discard = OutputStream.nullOutputStream();
    Console console = new Console(InputStream.nullInputStream(), discard, discard, Map.of(), "");
    Map<String, CommandLine> commands = new HashMap<>(ExternalCommands.load());
    commands.putAll(CommandTree.build(console, "").getSubcommands());
    commands.forEach((name, line) -> CommandSurface.addTo(SURFACE, name, line.getCommandSpec()));
    ExitCode.descriptions()
        .keySet()
        .forEach(code -> SURFACE.declare("exit code " + code.strip(), "stable"));

    Settings.all().forEach(setting -> ServerSurface.addSetting(SURFACE, setting));
    for (TopicSetting setting : TopicSetting.values()) {
      ServerSurface.addTopicSetting(SURFACE, setting);
    }
    for (Metric metric : Metric.values()) {
      ServerSurface.addMetric(
          SURFACE, metric.fullName(), metric.type().name(), metric.help(), metric.labels());
    }

    JavaSurface.addTo(SURFACE, files("clients", ".*/src/main/java/io/.*\\.java"));
    ScriptSurface.addNode(SURFACE, sources("clients/node", "\\w+\\.ts"));
    ScriptSurface.addPython(SURFACE, sources("clients/python/ottla", "\\w+\\.py"));
  }

  @Test
  void everythingHasALevel() {
    assertThat(SURFACE.errors()).isEmpty();
  }

  @Test
  void everyIncompatibleChangeHasAnUpgradeStep() throws IOException {
    Releases releases = new Releases(ROOT);
    if (System.getProperty("ottla.renew") != null) {
      releases.baseline().renew(releases.version(), SURFACE);
    }

    assertThat(releases.baseline().incompatibleChanges(releases.version(), SURFACE)).isEmpty();
  }

  @Test
  void fiveRequestsAreStableWithTheirOriginalFields() {
    assertThat(SURFACE.lines())
        .contains(
            "http POST /cluster application/json is NewCluster",
            "http request NewCluster.name",
            "http request NewCluster.num_brokers",
            "http request NewCluster.log_directory",
            "http request NewCluster.partitions",
            "http request NewCluster.retention_policies",
            "http POST /topic application/json is NewTopic",
            "http request NewTopic.name",
            "http request NewTopic.cluster",
            "http POST /events",
            "http GET /events query topic",
            "http POST /offset application/json is Commit",
            "http request Commit.consumer_id");
  }

  /** A reader that found nothing would let every change pass. */
  @Test
  void everyKindOfInterfaceIsRead() {
    assertThat(SURFACE.lines())
        .contains(
            "command topic create --partitions",
            "command serve --port requires maximum 65535",
            "setting port defaults to 8080",
            "topic setting retention.ms",
            "metric ottla_ready is a GAUGE",
            "java io.ottla.client.producer.OttlaProducer.close()",
            "node Ottla.publish #1 accepts NewEvent",
            "python Ottla.publish takes key");
  }

  @Test
  void manualGivesTheLevelOfEachMetricInItsTable() throws IOException {
    List<String> rows =
        read("docs/operations/monitoring.md").lines().filter(row -> row.startsWith("| `")).toList();

    for (Metric metric : Metric.values()) {
      String level = metric.help().split("[\\[\\]]", 3)[1];
      assertThat(rows)
          .filteredOn(row -> row.contains("`" + metric.fullName() + "`"))
          .allMatch(row -> row.contains("| " + level + " |"), level);
    }
  }

  @Test
  void manualMarksExactlyTheExperimentalTopicSettings() throws IOException {
    List<String> rows = read("docs/events/topic-settings.md").lines().toList();

    for (TopicSetting setting : TopicSetting.values()) {
      assertThat(rows)
          .filteredOn(row -> row.startsWith("| `" + setting.kafkaName() + "` |"))
          .allMatch(
              row -> row.contains("Experimental") == (setting.stability() != Stability.STABLE));
    }
  }

  private static String read(String path) throws IOException {
    return Files.readString(ROOT.resolve(path));
  }

  /** Returns the files whose path below a directory matches a regular expression. */
  private static List<Path> files(String directory, String regex) throws IOException {
    Path base = ROOT.resolve(directory);
    Pattern pattern = Pattern.compile(regex);
    try (Stream<Path> files = Files.walk(base)) {
      return files
          .filter(file -> pattern.matcher(base.relativize(file).toString()).matches())
          .toList();
    }
  }

  private static Map<String, String> sources(String directory, String regex) throws IOException {
    Map<String, String> sources = new HashMap<>();
    for (Path file : files(directory, regex)) {
      sources.put(file.getFileName().toString(), Files.readString(file));
    }
    return sources;
  }
}
