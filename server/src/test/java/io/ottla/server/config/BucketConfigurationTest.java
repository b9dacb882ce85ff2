package io.ottla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.TestBucketSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BucketConfigurationTest {
  @Test
  void onlyTheBucketIsRequired() throws Exception {
    Configuration configuration = TestConfigurations.of("--bucket", "s3://name");
    BucketSettings defaults = TestBucketSettings.of(new MemoryStore());

    assertThat(configuration.get(Settings.BACKUP_INTERVAL)).isEqualTo(defaults.backupInterval());
    assertThat(configuration.get(Settings.BACKUP_RETENTION)).isEqualTo(defaults.backupRetention());
    assertThat(configuration.get(Settings.TIERING_LOCAL_RETENTION))
        .isEqualTo(defaults.localRetention())
        .isEmpty();
    assertThat(configuration.get(Settings.BACKUP_SCRUB_INTERVAL))
        .isEqualTo(defaults.scrubInterval());
    assertThat(configuration.get(Settings.TIERING_CACHE)).isEqualTo(defaults.cacheBytes());
  }

  @Test
  void renderedSettingsCanBeReadAgain(@TempDir Path directory) throws Exception {
    String url = "s3://name/a?endpoint=http://host:9000&region=auto";
    Path file =
        Files.write(
            directory.resolve("ottla.yaml"),
            TestConfigurations.of("--bucket", url, "--tiering-local-retention", "2d")
                .toYamlLines());

    Configuration read = TestConfigurations.of("--config", file.toString());

    assertThat(read.bucket().orElseThrow()).hasToString(url);
    assertThat(read.get(Settings.TIERING_LOCAL_RETENTION)).contains(Duration.ofDays(2));
  }

  @Test
  void guideShowsTheDefaults(@TempDir Path directory) throws Exception {
    String example =
        Files.readString(Path.of("../docs/operations/backup.md")).split("```(yaml)?", -1)[1];
    Path file = Files.writeString(directory.resolve("ottla.yaml"), example);

    Configuration documented = TestConfigurations.of("--config", file.toString());

    for (Setting<?> setting :
        List.of(
            Settings.BACKUP_INTERVAL,
            Settings.BACKUP_RETENTION,
            Settings.BACKUP_SCRUB_INTERVAL,
            Settings.TIERING_LOCAL_RETENTION,
            Settings.TIERING_CACHE)) {
      assertThat(documented.find(setting)).isEqualTo(TestConfigurations.of().find(setting));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "--backup-retention=7d, requires bucket",
    "--bucket=ottla-data/backup, overlaps the data directory",
    "--bucket=s3:/name, s3://NAME/PREFIX",
    "--bucket=s3://id:sec/ret@name, s3://(hidden)@name"
  })
  void rejectsSettingsThatGiveNoBackup(String flag, String message) {
    assertThatThrownBy(() -> TestConfigurations.of(flag)).hasMessageContaining(message);
  }
}
