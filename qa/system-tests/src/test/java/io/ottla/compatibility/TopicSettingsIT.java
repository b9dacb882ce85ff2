package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.KafkaCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the same admin requests to Kafka and to Ottla, for every topic setting that Kafka
 * describes. The differences must be exactly those that the manual lists.
 */
class TopicSettingsIT {
  private static final Path PAGE = Path.of("../../docs/events/topic-settings.md");
  private static final Pattern DOCUMENTED_DIFFERENCE =
      Pattern.compile("(?m)^\\| `([a-z.]+)` \\| (default|accepts|rejects)\\b");
  private static final ConfigResource TOPIC =
      new ConfigResource(ConfigResource.Type.TOPIC, "altered");
  private static final String ACCEPTED = "accepted";

  /**
   * Usual values, the limits of both integer types, and both sides of each bound that Kafka
   * defines.
   */
  private static final String INTEGERS =
      """
      -9223372036854775808 -2147483648 -131073 -131072 -3 -2 -1 0 1 2 3 4 9 10 17 18 22 23 60000 1048575 1048576
      10485760 2147483639 2147483640 2147483647 2147483648 9223372036854775807 9223372036854775808 0.5
      """;

  /** Examples of each difference, keyed by the setting's name and the kind of difference. */
  private final Map<String, List<String>> differences = new TreeMap<>();

  @Test
  void differencesFromKafkaAreThoseInTheManual(@TempDir Path kafkaData, @TempDir Path ottlaData)
      throws Exception {
    try (var reference = ReferenceBroker.start(kafkaData);
        var cluster = KafkaCluster.start(ottlaData);
        Admin kafka = Admin.create(Map.of("bootstrap.servers", reference.bootstrapServers()));
        Admin ottla = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
      Config kafkaDefaults = createTopic(kafka);
      Config ottlaDefaults = createTopic(ottla);
      assertThat(namesAndTypes(ottlaDefaults))
          .hasSizeGreaterThan(30)
          .isEqualTo(namesAndTypes(kafkaDefaults));

      for (ConfigEntry setting : kafkaDefaults.entries()) {
        String name = setting.name();
        if (!setting.value().equals(ottlaDefaults.get(name).value())) {
          addDifference(name + " default", setting.value(), ottlaDefaults.get(name).value());
        }
        List<String> values = valuesFor(setting);
        List<String> expected = validateCreations(kafka, name, values);
        compare(name, expected, validateCreations(ottla, name, values));
        List<String> samples = alterationsFor(values, expected);
        compare(name, alter(kafka, name, samples), alter(ottla, name, samples));
      }
    }

    List<String> documented =
        DOCUMENTED_DIFFERENCE
            .matcher(Files.readString(PAGE))
            .results()
            .map(row -> row.group(1) + " " + row.group(2))
            .toList();
    assertThat(differences.keySet())
        .as("%s", differences)
        .containsExactlyInAnyOrderElementsOf(documented);
  }

  private static Map<String, ConfigEntry.ConfigType> namesAndTypes(Config config) {
    return config.entries().stream()
        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::type));
  }

  /**
   * Returns the default, then values of the setting's type in ascending order, then malformed ones.
   */
  private static List<String> valuesFor(ConfigEntry setting) {
    String typical =
        switch (setting.type()) {
          case INT, LONG -> INTEGERS;
          case DOUBLE -> "-0.1 0.0 0.01 1.0 1.1";
          case BOOLEAN -> "false true";
          case LIST -> "compact delete,compact compact,delete * 0:1 0:1,1:2";
          case STRING -> "uncompressed none gzip snappy lz4 zstd LogAppendTime";
          default -> throw new AssertionError("no values for " + setting);
        };
    List<String> values = new ArrayList<>(List.of(setting.value()));
    values.addAll(List.of(typical.strip().split("\\s+", -1)));
    values.addAll(List.of("", "invalid"));
    return values;
  }

  /**
   * Selects the default, the lowest, median and highest values that Kafka accepts, and a malformed
   * one.
   */
  private static List<String> alterationsFor(List<String> values, List<String> kafkaOutcomes) {
    List<String> valid =
        IntStream.range(1, values.size())
            .filter(i -> kafkaOutcomes.get(i).startsWith(ACCEPTED))
            .mapToObj(values::get)
            .toList();
    return Stream.of(
            values.getFirst(),
            valid.getFirst(),
            valid.get(valid.size() / 2),
            valid.getLast(),
            values.getLast())
        .distinct()
        .toList();
  }

  private void compare(String name, List<String> kafka, List<String> ottla) {
    for (int i = 0; i < kafka.size(); i++) {
      boolean ottlaAccepts = ottla.get(i).startsWith(ACCEPTED);
      if (ottlaAccepts != kafka.get(i).startsWith(ACCEPTED)) {
        addDifference(name + (ottlaAccepts ? " accepts" : " rejects"), kafka.get(i), ottla.get(i));
      } else if (!ottla.get(i).equals(kafka.get(i))) {
        addDifference(name + " responds", kafka.get(i), ottla.get(i));
      }
    }
  }

  private void addDifference(String key, String kafka, String ottla) {
    differences
        .computeIfAbsent(key, _ -> new ArrayList<>())
        .add("Kafka: " + kafka + "; Ottla: " + ottla);
  }

  private static NewTopic newTopic(String name) {
    return new NewTopic(name, Optional.of(1), Optional.empty());
  }

  private static Config createTopic(Admin admin) throws Exception {
    admin.createTopics(List.of(newTopic(TOPIC.name()))).all().get();
    return awaitConfig(admin, _ -> true);
  }

  /**
   * Returns the outcome of creating a topic with each value, including how the response shows it.
   */
  private static List<String> validateCreations(Admin admin, String name, List<String> values)
      throws InterruptedException {
    List<NewTopic> topics =
        IntStream.range(0, values.size())
            .mapToObj(i -> newTopic("t" + i).configs(Map.of(name, values.get(i))))
            .toList();
    var result = admin.createTopics(topics, new CreateTopicsOptions().validateOnly(true));
    List<String> outcomes = new ArrayList<>();
    for (NewTopic topic : topics) {
      try {
        outcomes.add(accepted(result.config(topic.name()).get().get(name)));
      } catch (ExecutionException e) {
        outcomes.add(rejected(topic.configs().get(name), e));
      }
    }
    return outcomes;
  }

  /**
   * Sets each value and then deletes the setting. Fails unless every accepted change becomes
   * visible.
   */
  private static List<String> alter(Admin admin, String name, List<String> values)
      throws Exception {
    List<String> outcomes = new ArrayList<>();
    for (String value : values) {
      try {
        send(admin, new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET));
        Config altered =
            awaitConfig(
                admin,
                config -> isOverride(config.get(name)) && config.get(name).value().equals(value));
        outcomes.add(accepted(altered.get(name)));
      } catch (ExecutionException e) {
        outcomes.add(rejected(value, e));
      }
    }
    send(admin, new AlterConfigOp(new ConfigEntry(name, null), AlterConfigOp.OpType.DELETE));
    awaitConfig(admin, config -> !isOverride(config.get(name)));
    return outcomes;
  }

  private static void send(Admin admin, AlterConfigOp change)
      throws ExecutionException, InterruptedException {
    admin.incrementalAlterConfigs(Map.of(TOPIC, List.of(change))).all().get();
  }

  /** Kafka's broker learns of a change only after its controller has responded. */
  private static Config awaitConfig(Admin admin, Predicate<Config> condition) {
    return Awaitility.await()
        .pollInterval(Duration.ofMillis(5))
        .ignoreExceptions()
        .until(() -> admin.describeConfigs(List.of(TOPIC)).all().get().get(TOPIC), condition);
  }

  private static boolean isOverride(ConfigEntry entry) {
    return entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG;
  }

  private static String accepted(ConfigEntry entry) {
    return "%s '%s' as %s, read-only %s"
        .formatted(ACCEPTED, entry.value(), entry.source(), entry.isReadOnly());
  }

  private static String rejected(String value, ExecutionException failure) {
    return "rejected '%s' with %s".formatted(value, failure.getCause().getClass().getSimpleName());
  }
}
