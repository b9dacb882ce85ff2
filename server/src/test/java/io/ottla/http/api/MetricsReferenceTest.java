package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.storage.bucket.MemoryStore;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Checks {@code docs/operations/monitoring.md}, the Grafana dashboard and the alert rules against
 * the metrics that the server exports.
 */
@Tag("merge")
class MetricsReferenceTest {
  @RegisterExtension static final SharedDeployment SERVER = new SharedDeployment();

  private static final Pattern METRIC = Pattern.compile("`(ottla_[a-z_]+)`");
  private static final Pattern ALERT = Pattern.compile("`(Ottla[A-Za-z]+)`");
  private static final Pattern STRING_LITERAL = Pattern.compile("\"[^\"]*\"");
  private static final Pattern VARIABLE = Pattern.compile("\\[?\\$\\w+]?");
  private static final Pattern DURATION = Pattern.compile("\\[\\w+]|offset \\w+");
  private static final Pattern IDENTIFIER = Pattern.compile("[a-zA-Z_]\\w*");

  /** The PromQL operators and functions that the expressions use. */
  private static final Set<String> PROMQL_KEYWORDS =
      Set.of(
          "and",
          "or",
          "unless",
          "abs",
          "on",
          "by",
          "without",
          "sum",
          "min",
          "max",
          "count",
          "topk",
          "vector",
          "time",
          "rate",
          "increase",
          "delta",
          "deriv",
          "predict_linear",
          "histogram_quantile");

  /** Metric and label names that Prometheus itself defines. */
  private static final Set<String> PROMETHEUS_NAMES = Set.of("up", "job", "instance", "le");

  private static MetricsPage page;

  @BeforeAll
  static void collectAllMetrics(@TempDir Path directory) throws IOException, InterruptedException {
    Api api = SERVER.api();
    api.post("/cluster", "{\"name\":\"c1\"}").ok(201);
    api.post("/topic", "{\"name\":\"liked\"}").ok(201);
    api.post("/events", "{\"topic\":\"liked\",\"value\":1}").ok(201);
    api.get("/events?topic=liked&group=g").ok(200);
    api.post("/queue", "{\"name\":\"q\",\"order\":\"key\",\"topics\":[\"liked\"]}").ok(201);
    api.post("/webhook", "{\"name\":\"w\",\"topics\":[\"liked\"],\"url\":\"http://127.0.0.1:1\"}")
        .ok(201);
    api.post(
            "/incoming-webhook",
            """
            {"name":"i","topic":"liked","verification":"github","secret":"0123456789abcdef"}
            """)
        .ok(201);
    api.post(
            "/registry/c1/subjects/liked-value/versions",
            "{\"schemaType\":\"JSON\",\"schema\":\"{}\"}")
        .ok(200);
    api.send("PATCH", "/topic/liked", "{\"schema_validation\":\"plain\"}").ok(200);
    api.send("PATCH", "/queue/q", "{\"paused\":true}").ok(200); // Makes it a problem.
    api.post(
            "/queue",
            """
            {"name":"held","topics":["liked"],"rate_limit":{"jobs":1,"per_ms":1000},"max_in_flight":1}
            """)
        .ok(201);
    api.post("/queue/held/ack", "{\"hold_ms\":3600000}").ok(200);
    SERVER.services().kafkaMetrics().of("Fetch").recordError("OFFSET_OUT_OF_RANGE");
    SERVER.setPeerCertificateExpiry(Instant.EPOCH);
    api.get("/nothing").problem(404, "route_not_found");
    Map<String, MetricsPage.Family> families = new LinkedHashMap<>();
    await() // lag is exported only while the coordinator has a leader
        .until(() -> {
          families.putAll(MetricsPage.read(api).families());
          return families.containsKey("ottla_consumer_group_lag_seconds")
              && families.containsKey("ottla_webhooks_waiting")
              && families.containsKey("ottla_problems")
              && families.containsKey("ottla_queue_throttled")
              && families.containsKey("ottla_queue_events");
        });
    InstantSource clock = InstantSource.system();
    try (EmbeddedNodes nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      MetricsPage.read(nodes.api(1)).families().forEach(families::putIfAbsent);
      // This metric needs a received request, which a leader may lack. At most one node leads.
      String requests = "ottla_node_requests_total";
      await()
          .until(() -> {
            for (int node : new int[] {1, 2}) {
              var family = MetricsPage.read(nodes.api(node)).families().get(requests);
              families.computeIfAbsent(requests, _ -> family);
            }
            return families.containsKey(requests);
          });
    }
    collectBucketMetrics(directory.resolve("with-bucket"), families);
    page = new MetricsPage(families);
  }

  private static void collectBucketMetrics(Path directory, Map<String, MetricsPage.Family> families)
      throws IOException {
    try (var server = EmbeddedDeployment.openWithBucket(directory, new MemoryStore())) {
      server.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
      server.api().get("/backup").ok(200); // One metric needs a listing.
      MetricsPage.read(server.api()).families().forEach(families::putIfAbsent);
    }
  }

  private static Path docs() {
    Path root = Path.of("").toAbsolutePath();
    while (!Files.exists(root.resolve("docs/operations/monitoring.md"))) {
      root = root.getParent();
    }
    return root.resolve("docs");
  }

  @Test
  void everyMetricHasHelpText() {
    assertThat(page.families().values())
        .allSatisfy(family -> assertThat(family.help()).as(family.name()).contains(" "));
  }

  @Test
  void labelsHaveOneNameAndOneMeaning() {
    for (MetricsPage.Family family : page.families().values()) {
      assertThat(family.labels()).as(family.name()).doesNotContain("result", "verdict");
      if (family.labels().contains("group")) {
        assertThat(family.name()).startsWith("ottla_consumer_group_");
      }
    }
  }

  @Test
  void documentationMentionsOnlyExistingMetrics() throws IOException {
    String text = Files.readString(docs().resolve("operations/monitoring.md"));

    assertThat(METRIC.matcher(text).results().map(match -> match.group(1)))
        .isNotEmpty()
        .isSubsetOf(page.families().keySet());
  }

  /** Users' dashboards and alerts rely on names, types and labels. */
  @Test
  void namesTypesAndLabelsMatchGoldenFile() throws IOException {
    Golden golden = Golden.named("metrics");
    golden.add(
        "GET /metrics",
        page.families().values().stream()
            .map(family -> family.name() + " " + family.type() + " " + family.labels())
            .sorted()
            .collect(Collectors.joining("\n")));

    golden.verify();
  }

  @Test
  void dashboardUsesOnlyExistingMetricsAndLabels() throws IOException {
    JsonNode dashboard =
        new ObjectMapper()
            .readTree(Files.readString(docs().resolve("monitoring/grafana-dashboard.json")));

    List<String> expressions = dashboard.findValuesAsString("expr");

    assertThat(expressions).hasSizeGreaterThan(30);
    assertThat(unknownIdentifiers(expressions)).isEmpty();
    assertThat(dashboard.findValuesAsString("id")).doesNotHaveDuplicates();
  }

  @Test
  void alertsUseExistingMetricsAndHaveDescriptionAndSeverity() throws IOException {
    List<String> expressions = new ArrayList<>();
    for (Map<String, ?> rule : alerts()) {
      expressions.add(rule.get("expr").toString());
      Map<?, ?> annotations = (Map<?, ?>) rule.get("annotations");
      assertThat(rule.get("alert").toString()).startsWith("Ottla");
      assertThat(annotations.get("summary").toString()).as("%s", rule).endsWith(".");
      assertThat(annotations.get("description").toString()).as("%s", rule).endsWith(".");
      assertThat(rule.get("labels").toString()).containsAnyOf("critical", "warning");
    }

    assertThat(expressions).hasSizeGreaterThan(10);
    assertThat(unknownIdentifiers(expressions)).isEmpty();
  }

  @Test
  void documentationListsEveryAlert() throws IOException {
    String text = Files.readString(docs().resolve("operations/monitoring.md"));

    Set<String> documented =
        ALERT.matcher(text).results().map(match -> match.group(1)).collect(Collectors.toSet());

    assertThat(documented)
        .isEqualTo(
            alerts().stream()
                .map(rule -> rule.get("alert").toString())
                .collect(Collectors.toSet()));
  }

  @SuppressWarnings("unchecked")
  private static List<Map<String, ?>> alerts() throws IOException {
    Map<String, List<Map<String, List<Map<String, ?>>>>> file =
        new Yaml().load(Files.readString(docs().resolve("monitoring/alerts.yml")));
    return file.get("groups").stream().flatMap(group -> group.get("rules").stream()).toList();
  }

  /** Returns, by expression, the identifiers that are not a metric, a label or a PromQL keyword. */
  private static Map<String, Set<String>> unknownIdentifiers(List<String> expressions) {
    Set<String> known = new TreeSet<>(page.sampleNames());
    known.addAll(PROMQL_KEYWORDS);
    known.addAll(PROMETHEUS_NAMES);
    page.families().values().forEach(family -> known.addAll(family.labels()));
    Map<String, Set<String>> unknown = new TreeMap<>();
    for (String expression : expressions) {
      String stripped = STRING_LITERAL.matcher(expression).replaceAll(" ");
      stripped = DURATION.matcher(VARIABLE.matcher(stripped).replaceAll(" ")).replaceAll(" ");
      IDENTIFIER
          .matcher(stripped)
          .results()
          .map(MatchResult::group)
          .filter(identifier -> !known.contains(identifier))
          .forEach(identifier ->
              unknown.computeIfAbsent(expression, _ -> new TreeSet<>()).add(identifier));
    }
    return unknown;
  }
}
