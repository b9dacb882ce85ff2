package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.partition.PartitionConfig;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.TimestampRange;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TopicConfigTest {
  private static final TopicConfig DEFAULTS = TopicConfig.defaults(168);
  private static final List<String> VALUES =
      List.of(
          "",
          "-5",
          "-1",
          "0",
          "1",
          "0.5",
          "NaN",
          "4096",
          "1048588",
          "2147483647",
          "9223372036854775807",
          "true",
          "compact",
          "delete,compact",
          "producer",
          "lz4",
          "LogAppendTime");

  @Test
  void typedSettingsAlwaysAgreeWithOverrides() {
    for (int seed = 0; seed < TestScale.of(10, 30); seed++) {
      Random random = new Random(seed);
      TopicConfig config = DEFAULTS;
      for (int step = 0; step < 100; step++) {
        config = randomChange(config, random);

        config.requireValid();
        for (var override : config.overrides().entrySet()) {
          assertThat(config.with(override.getKey(), override.getValue()))
              .as("seed %s", seed)
              .isEqualTo(config);
        }
      }
      for (TopicSetting setting : TopicSetting.values()) {
        config = config.without(setting, DEFAULTS);
      }
      assertThat(config).as("seed %s", seed).isEqualTo(DEFAULTS);
    }
  }

  private static TopicConfig randomChange(TopicConfig config, Random random) {
    TopicSetting setting = pick(List.of(TopicSetting.values()), random);
    List<String> valid =
        Stream.concat(VALUES.stream(), Stream.of(setting.defaultValue()))
            .filter(value -> setting.findViolation(value).isEmpty())
            .toList();
    return switch (random.nextInt(20)) {
      case 0 -> config.withRetentionHours(1 + random.nextInt(3));
      case 1 -> config.withRetentionBytes(1 + random.nextInt(3));
      case 2 -> config.withSegmentBytes(4096 + random.nextInt(3));
      case 3 -> config.withMaxRecordBytes(1 + random.nextInt(3));
      case 4 -> config.withCompression(pick(List.of(Compression.values()), random));
      case 5 -> config.withCleanupPolicy(pick(List.of(CleanupPolicy.values()), random));
      case 6 -> config.withTimestampType(pick(List.of(TimestampType.values()), random));
      case 7 -> config.without(setting, DEFAULTS);
      default -> config.with(setting, pick(valid, random));
    };
  }

  private static <T> T pick(List<T> values, Random random) {
    return values.get(random.nextInt(values.size()));
  }

  @Test
  void emptyCleanupPolicyRetainsEverything() {
    TopicConfig config = DEFAULTS.withRetentionBytes(1).with(TopicSetting.CLEANUP_POLICY, "");

    assertThat(PartitionConfig.of(config)).isEqualTo(PartitionConfig.of(TopicConfig.defaults(-1)));
  }

  @Test
  void timestampLimitsApplyOnlyToProducerTimestamps() {
    InstantSource clock = InstantSource.fixed(Instant.ofEpochMilli(1000));
    TopicConfig config = DEFAULTS.with(TopicSetting.MESSAGE_TIMESTAMP_BEFORE_MAX_MS, "10");

    assertThat(config.acceptedTimestamps(clock)).isEqualTo(new TimestampRange(990, Long.MAX_VALUE));
    assertThat(
            config
                .with(TopicSetting.MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS, "5")
                .acceptedTimestamps(clock))
        .isEqualTo(new TimestampRange(990, 1005));
    assertThat(config.withTimestampType(TimestampType.LOG_APPEND_TIME).acceptedTimestamps(clock))
        .isEqualTo(TimestampRange.ALL);
  }

  @Test
  void manualDescribesEverySetting() throws IOException {
    String page = Files.readString(Path.of("../docs/topic-settings.md"));

    for (TopicSetting setting : TopicSetting.values()) {
      assertThat(page).contains("`" + setting.kafkaName() + "`");
    }
  }
}
