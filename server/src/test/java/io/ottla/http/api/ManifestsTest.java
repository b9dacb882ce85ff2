package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class ManifestsTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();
  private static final Api API = DEPLOYMENT.api();
  private static final JsonMapper MAPPER = new JsonMapper();

  private static final String SHOP =
      """
      webhooks:
        - {name: hook, topics: [orders], url: 'http://127.0.0.1:1/password'}
      queues:
        - {name: billing, topics: [orders, 2026], from: 2026-01-31, owner: 'token:shop'}
      topics:
        - {name: orders, partitions: 2, retention_hours: 24}
        - {name: 2026, partitions: 1, replication_factor: 1}
        - name: users
          partitions: 1
          cleanup_policy: compact
          configs: {min.compaction.lag.ms: 1000}
      """;

  /** Also checks the behavior without a cluster, which only a new server has. */
  @BeforeAll
  static void applyToNewServer() {
    assertThat(changes(send("", export("")))).isEmpty();
    send("", SHOP.replace("[orders]", "[users]")).problem(422, "topic_compacted");
    JsonNode overLimit = send("", tooManyPartitions()).problem(429, "too_many_partitions");
    assertThat(overLimit.required("retriable").booleanValue()).isFalse();
    JsonNode planned = changes(send("dry_run=true", SHOP));
    assertThat(API.get("/cluster").ok(200).get("clusters")).isEmpty();

    assertThat(changes(send("", SHOP))).hasSize(5).isEqualTo(planned);
    assertThat(overLimit.get("line").asInt()).isGreaterThan(2);
    API.post("/consumer", "{\"topics\":[\"orders\"],\"group\":\"readers\"}").ok(201);
  }

  @Test
  void createsTheDeclaredResources() {
    assertThat(API.get("/topic/orders").ok(200).get("retention_ms").asLong()).isEqualTo(86_400_000);
    assertThat(API.get("/topic/users").ok(200).at("/configs/min.compaction.lag.ms").asString())
        .isEqualTo("1000");
    assertThat(API.get("/queue/billing").ok(200).get("owner").asString()).isEqualTo("token:shop");
    assertThat(send("", SHOP).ok(200).toString()).isEqualTo("{\"changes\":[],\"unchanged\":5}");
  }

  @Test
  void limitsAreExportedAppliedOnceAndRemovedByNull() {
    String limited =
        """
        queues:
          - name: limited
            topics: [orders]
            rate_limit: {jobs: 10, per_ms: 1000}
            max_in_flight: 5
            priorities: {orders: -1}
            fair: yes
            max_per_key: 2
        """;
    String unlimited =
        "queues: [{name: limited, rate_limit: null, max_in_flight: null, priorities: {}, fair:"
            + " no, max_per_key: null}]";
    send("", limited).ok(200);

    assertThat(changes(send("", limited))).isEmpty();
    assertThat(export("")).contains("per_ms: 1000", "orders: -1", "max_per_key: 2");
    assertThat(changes(send("dry_run=true", export("")))).isEmpty();
    assertThat(changes(send("", unlimited)).at("/0/fields").findValuesAsString("name"))
        .containsExactly(
            "rate_limit.jobs",
            "rate_limit.per_ms",
            "max_in_flight",
            "priorities.orders",
            "fair",
            "max_per_key");
    assertThat(changes(send("", unlimited))).isEmpty();
  }

  @Test
  void changeAndExportNameEachSettingOnce() {
    send("", "topics: [{name: once, retention_hours: 2, configs: {segment.bytes: 2147483647}}]")
        .ok(200);

    JsonNode planned = changes(send("dry_run=true", "topics: [{name: once, retention_hours: 3}]"));

    assertThat(planned.at("/0/fields").findValuesAsString("name"))
        .containsExactly("retention_hours");
    assertThat(export("")).contains("segment.bytes").doesNotContain("segment_bytes", "7200000");
  }

  /** Each manifest starts with two lines that would create a topic. A semicolon is a line break. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          4 | invalid_request          | - name: a;  partitions: 1: 2
          4 | invalid_request          | - name: a;  partition: 1
          4 | invalid_request          | - name: a;  partitions: many
          4 | invalid_request          | - name: a;  partitions: 0
          4 | invalid_request          | - name: a;  partitions:
          4 | invalid_request          | - name: a;  name: b
          4 | invalid_request          | - name: a;  cluster: other
          4 | invalid_request          | - name: a;- name: a\007b
          3 | invalid_request          | - name: *alias
          3 | invalid_request          | - name: a/b
          3 | invalid_request          | - name: {{ template }}
          3 | invalid_request          | - name: "a;- name: b;- name: c
          3 | invalid_request          | - name: !env TOPIC
          5 | invalid_request          | - name: a;  configs:;    max.compaction.lag.ms:
          3 | invalid_request          | - name: innocent
          3 | invalid_request          | - partitions: 1
          3 | invalid_request          | - orders
          3 | invalid_request          | topics: []
          3 | invalid_request          | queue: []
          3 | invalid_request          | queues: billing
          4 | invalid_request          | ---;queues: []
          6 | invalid_request          | - name: a;  configs:;    retention.ms: 1;    delete.retention.ms: -5
          5 | invalid_request          | - name: a;  configs:;    no.such.setting: 1
          3 | internal_topic           | - name: __consumer_offsets
          4 | partitions_cannot_shrink | - name: orders;  partitions: 1
          4 | topic_compacted          | - name: orders;  cleanup_policy: compact
          5 | topic_compacted          | queues:;- name: q;  topics: [users]
          5 | topic_compacted          | - {name: a, cleanup_policy: compact};queues:;- {name: q, topics: [a]}
          5 | topic_not_found          | queues:;- name: q;  topics: [innocent, none]
          4 | invalid_request          | queues:;- name: q
          4 | invalid_request          | queues:;- {name: consumer-1, topics: [orders]}
          4 | group_protocol           | queues:;- {name: readers, topics: [orders]}
          5 | invalid_request          | queues:;- name: billing;  retry_backoff_ms: 7200000
          5 | invalid_request          | queues:;- name: billing;  from: latest
          5 | invalid_request          | queues:;- name: billing;  max_per_key: 1
          5 | invalid_request          | queues:;- name: billing;  rate_limit:
          5 | invalid_request          | queues:;- name: billing;  priorities: {misspelled: 1}
          4 | queue_exists             | queues:;- name: hook
          4 | queue_exists             | webhooks:;- name: billing
          4 | invalid_request          | queues: [{name: q, topics: [orders]}];webhooks: [{name: q}]
          4 | invalid_request          | webhooks:;- {name: w, topics: [orders]}
          5 | invalid_request          | webhooks:;- name: hook;  url: http://169.254.169.254/password
          5 | invalid_request          | webhooks:;- name: hook;  url: http://localhost/password: x
          4 | data_loss_not_allowed    | - name: orders;  retention_hours: 23
          4 | data_loss_not_allowed    | - name: orders;  retention_ms: 1
          4 | data_loss_not_allowed    | - name: orders;  configs: {retention.ms: 1}
          4 | data_loss_not_allowed    | - name: orders;  retention_bytes: 1000000
          4 | data_loss_not_allowed    | - name: users;  cleanup_policy: delete
          5 | data_loss_not_allowed    | - name: users;  configs:;    min.compaction.lag.ms: null
          5 | data_loss_not_allowed    | - name: users;  configs:;    delete.retention.ms: 1
          5 | data_loss_not_allowed    | queues:;- name: billing;  topics: [orders]
          """)
  void invalidManifestChangesNothingAndNamesItsLine(int line, String code, String rest) {
    String before = export("with_urls=true");

    Api.Response response = send("", "topics:\n- name: innocent\n" + rest.replace(';', '\n'));

    assertThat(response.text())
        .contains("\"" + code + "\"", "\"line " + line + ": ")
        .doesNotContain("password");
    assertThat(response.json().get("line").asInt()).isEqualTo(line);
    assertThat(export("with_urls=true")).isEqualTo(before);
  }

  @Test
  void limitsApplyToTheSumOfAllEntries() {
    String before = export("");

    send("", tooManyPartitions()).problem(429, "too_many_partitions");

    assertThat(export("")).isEqualTo(before);
  }

  @Test
  void emptyAndOversizedDocumentsAreRejected() {
    send("", "# nothing").invalid("yaml");
    send("", "[".repeat(10_000)).invalid("yaml");
    assertThat(send("", "[" + "a,\n".repeat(200_001) + "]").text()).contains("more than 200000");
  }

  @Test
  @Tag("merge")
  void documentMayBeAsLargeAsAnExportOfTenThousandWebhooks() {
    String comments = ("#" + "x".repeat(400) + "\n").repeat(10_000);

    send("", "topics: []\n" + comments + "webhooks: []").ok(200);
  }

  @Test
  void surrogatePairsMayBeAtAnyPosition() {
    String comment = Character.toString(0x1F600).repeat(2000);

    send("", "#" + comment + " " + comment + "\ntopics: []").ok(200);
  }

  @Test
  void updateKeepsJobsAndOmittedFields() {
    send("", "topics: [{name: a1, partitions: 1}]\nqueues: [{name: jobs, topics: [a1]}]").ok(200);
    API.post("/events", "{\"topic\":\"a1\",\"value\":1}").ok(201);
    API.send("PATCH", "/queue/jobs", "{\"paused\":true}").ok(200);

    send(
            "",
            "topics: [{name: a2, partitions: 1}]\n"
                + "queues: [{name: jobs, topics: [a2, a1], lease_ms: 5000}]")
        .ok(200);

    assertThat(API.get("/queue/jobs").text())
        .contains("[\"a1\",\"a2\"]", "\"ready\":1", "\"paused\":true", "\"lease_ms\":5000");
  }

  @Test
  void secretsAreKeptButNeverShown() {
    String yaml = "webhooks: [{name: moved, topics: [2026], url: 'http://127.0.0.1:1/password%s'}]";
    JsonNode created = changes(send("", yaml.formatted(1)));
    String secret = API.get("/webhook/moved").ok(200).get("secret").asString();

    JsonNode updated = changes(send("", yaml.formatted(2)));

    assertThat(API.get("/webhook/moved").text()).contains(secret, "password2");
    assertThat(export("") + created + updated + API.get("/audit").ok(200))
        .doesNotContain("password", "whsec");
    assertThat(export("with_urls=true")).contains("password2").doesNotContain("whsec");
  }

  @Test
  void exportWithSecretsRecreatesADeletedWebhook() {
    String yaml =
        "webhooks: [{name: restored, topics: [2026], url: 'http://127.0.0.1:1',"
            + " headers: {X-Key: password}, forward_headers: [type]}]";
    JsonNode created = changes(send("", yaml));
    String secret = API.get("/webhook/restored").ok(200).get("secret").asString();
    String exported = export("with_secrets=true");
    API.delete("/webhook/restored");

    JsonNode recreated = changes(send("", exported));

    assertThat(API.get("/webhook/restored").text()).contains(secret, "password", "[\"type\"]");
    assertThat(changes(send("", exported))).isEmpty();
    assertThat(export("") + created + recreated).doesNotContain("password", secret);
  }

  @Test
  void exportRecreatesEqualResourcesInAnotherCluster() {
    send("", "queues: [{name: 'null', topics: []}, {name: '*a: \"é\" #\\', topics: [orders]}]")
        .ok(200);
    send("", "topics: [{name: deleted}]\nqueues: [{name: left, topics: [deleted, 2026]}]").ok(200);
    assertThat(API.delete("/topic/deleted").status()).isEqualTo(204);
    String original = export("with_urls=true");
    assertThat(changes(send("", original))).isEmpty();
    API.post("/cluster", "{\"name\":\"copy\",\"num_brokers\":1,\"retention_hours\":1}").ok(201);
    try {
      assertThat(changes(send("", original))).isEmpty();

      send("cluster=copy", original).ok(200);

      assertThat(export("cluster=copy&with_urls=true")).isEqualTo(original);
    } finally {
      API.delete("/cluster/copy");
    }
  }

  @Test
  void dryRunPredictsRandomChangesAndRepeatingThemChangesNothing() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int round = 0; round < TestScale.of(20, 40); round++) {
      String yaml = randomManifest(random);
      String description = "seed " + seed + ":\n" + yaml;
      String before = export("");
      Api.Response planned = send("dry_run=true", yaml);
      assertThat(export("")).as(description).isEqualTo(before);

      Api.Response applied = send("force=true", yaml);
      assertThat(applied.status()).as(description).isEqualTo(planned.status());
      assertThat(MAPPER.readTree(applied.text()))
          .as(description)
          .isEqualTo(MAPPER.readTree(planned.text()).asObject().without("plan"));

      if (planned.status() == 200) {
        assertThat(changes(send("", yaml))).as(description).isEmpty();
        assertThat(changes(send("", export("")))).as(description).isEmpty();
      } else {
        assertThat(planned.status()).as(description).isLessThan(500);
        assertThat(export("")).as(description).isEqualTo(before);
      }
    }
  }

  @Test
  void manyWebhooksAreCreatedReadyAndAudited() {
    String yaml =
        IntStream.range(0, 53)
            .mapToObj(
                "- {name: many-%d, topics: [many], url: 'http://127.0.0.1:1', paused: true}"
                    ::formatted)
            .collect(
                Collectors.joining("\n", "topics: [{name: many, partitions: 1}]\nwebhooks:\n", ""));
    try {
      assertThat(changes(send("", yaml))).hasSize(54);
      API.post("/events?topic=many", "{\"value\":1}").ok(201);

      JsonNode webhooks = API.get("/webhook?topic=many").ok(200).get("webhooks");
      assertThat(webhooks).hasSize(53).allMatch(webhook -> webhook.get("ready").asInt() == 1);
      assertThat(API.get("/audit").text()).contains("\"many-52\"");
      assertThat(changes(send("", yaml))).isEmpty();
    } finally {
      IntStream.range(0, 53).forEach(i -> API.delete("/webhook/many-" + i + "?force=true"));
      API.delete("/topic/many?force=true");
    }
  }

  private static String randomManifest(Random random) {
    return "topics: [{name: r%s, %s}]\nqueues: [{name: random, topics: [r%s], %s}]"
        .formatted(
            random.nextInt(3),
            oneOf(
                random,
                "partitions: 1",
                "partitions: 4",
                "retention_ms: 1",
                "retention_hours: -1",
                "cleanup_policy: compact",
                "cleanup_policy: delete",
                "compression: lz4",
                "configs: {retention.ms: 12345, retention.bytes: 0}",
                "configs: {retention.ms: null}",
                "configs: {cleanup.policy: ''}",
                "configs: {max.message.bytes: 2000}"),
            random.nextInt(3),
            oneOf(
                random,
                "order: partition",
                "order: none",
                "paused: true",
                "retry_backoff_ms: 100000",
                "max_deliveries: 40"));
  }

  private static String oneOf(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private static String tooManyPartitions() {
    return IntStream.range(0, 1000)
        .mapToObj(index -> "- {name: t" + index + ", partitions: 100}")
        .collect(Collectors.joining("\n", "topics:\n", ""));
  }

  private static Api.Response send(String query, String yaml) {
    return API.post("/manifest?" + query, MAPPER.writeValueAsString(Map.of("yaml", yaml)));
  }

  private static JsonNode changes(Api.Response response) {
    return response.ok(200).get("changes");
  }

  private static String export(String query) {
    return API.get("/manifest?" + query).ok(200).get("yaml").asString();
  }

  @ParameterizedTest
  @CsvSource({
    "True,true",
    "TRUE,true",
    "yes,true",
    "On,true",
    "False,false",
    "NO,false",
    "off,false"
  })
  void readsEverySpellingOfABoolean(String spelling, boolean expected) {
    String name = "flag-" + spelling;
    String yaml =
        """
        topics: [{name: %1$s, partitions: 1, configs: {preallocate: %2$s}}]
        queues: [{name: %1$s, topics: [%1$s], paused: %2$s}]
        """
            .formatted(name, spelling);

    send("", yaml).ok(200);

    assertThat(API.get("/queue/" + name).ok(200).required("paused").asBoolean())
        .isEqualTo(expected);
    assertThat(API.get("/topic/" + name).ok(200).at("/configs/preallocate").asString())
        .isEqualTo(String.valueOf(expected));
    API.delete("/queue/" + name + "?force=true").ok(204);
    API.delete("/topic/" + name).ok(204);
  }

  @ParameterizedTest
  @CsvSource({"*/5 * * * *", "* * * * *", "@daily", "*daily"})
  void valueThatYamlCannotBeginWithGetsAdvice(String cron) {
    assertThat(send("", "schedules:\n  - name: s\n    cron: " + cron + "\n").text())
        .contains("quote a value that begins with * or @", "\"line\":3");
  }
}
