package io.ottla.storage.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Random backups, whole and harmed. {@code -Dottla.seed=…} plays a failure again. */
class BackupReaderTest {
  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final Random random = new Random(seed);

  @Test
  void aWholeBackupIsReadAsItWasWritten() throws IOException {
    for (int round = 0; round < 200; round++) {
      RandomBackup backup = new RandomBackup(random);
      List<String> batches = new ArrayList<>();
      List<GroupCommits> groups = new ArrayList<>();

      BackupManifest manifest =
          BackupReader.read(
              new ByteArrayInputStream(backup.bytes),
              new BackupContent() {
                @Override
                public void heading(BackupHeader heading) {
                  assertThat(heading).isEqualTo(backup.heading);
                }

                @Override
                public void batches(int topic, int partition, ByteBuffer some) {
                  batches.add(RandomBackup.text(topic, partition, some));
                }

                @Override
                public void group(GroupCommits group) {
                  groups.add(group);
                }
              });

      assertThat(batches).as("seed=%d", seed).isEqualTo(backup.batches);
      assertThat(groups).as("seed=%d", seed).isEqualTo(backup.groups);
      assertThat(manifest.groups()).isEqualTo(groups.size());
    }
  }

  @Test
  void aBackupThatIsCutAnywhereIsRefused() throws IOException {
    byte[] whole = new RandomBackup(random).bytes;
    for (int length = 0; length < whole.length; length++) {
      byte[] cut = Arrays.copyOf(whole, length);

      assertThatThrownBy(() -> check(cut))
          .as("length=%d seed=%d", length, seed)
          .isInstanceOf(DamagedBackupException.class)
          .hasMessageContaining("cut short")
          .hasMessageContaining("byte " + length);
    }
  }

  @Test
  void everyChangedBitIsFound() throws IOException {
    byte[] whole = new RandomBackup(random).bytes;
    for (int at = 0; at < whole.length; at++) {
      byte[] harmed = whole.clone();
      harmed[at] ^= (byte) (1 << random.nextInt(8));

      assertThatThrownBy(() -> check(harmed))
          .as("at=%d seed=%d", at, seed)
          .isInstanceOf(DamagedBackupException.class);
    }
  }

  @Test
  void whatFollowsTheEndIsRefused() throws IOException {
    byte[] whole = new RandomBackup(random).bytes;

    assertThatThrownBy(() -> check(Arrays.copyOf(whole, whole.length + 1)))
        .isInstanceOf(DamagedBackupException.class)
        .hasMessageContaining("something follows the end")
        .hasMessageContaining("byte " + whole.length);
  }

  @Test
  void aMissingFileIsFound() throws IOException {
    RandomBackup backup = new RandomBackup(random);
    while (backup.batches.size() < 2) {
      backup = new RandomBackup(random);
    }
    int second = backup.bytes.length;
    byte[] without = new byte[0];
    for (int at = 0, files = 0; files < 3; files++) {
      long size = TarHeader.sizeBytes(Arrays.copyOfRange(backup.bytes, at, at + 512));
      int next = at + 512 + (int) size + TarHeader.paddingBytes(size);
      if (files == 1) { // the first file of batches
        second = next;
        without = join(Arrays.copyOf(backup.bytes, at), backup.bytes, second);
      }
      at = next;
    }
    byte[] given = without;

    assertThatThrownBy(() -> check(given))
        .as("seed=%d", seed)
        .isInstanceOf(DamagedBackupException.class);
  }

  @Test
  void otherVersionsAndOtherFilesAreNamed() {
    assertThatThrownBy(() -> check(of("{\"format\":\"ottla-backup\",\"version\":2,\"new\":1}")))
        .hasMessageContaining("version 2")
        .hasMessageContaining("a newer Ottla");
    assertThatThrownBy(() -> check(of("{\"format\":\"ottla-backup\",\"version\":0}")))
        .hasMessageContaining("the Ottla that wrote it");
    assertThatThrownBy(() -> check(new byte[5000])).hasMessageContaining("not a backup of Ottla");
    assertThatThrownBy(() -> check("PK".repeat(3000).getBytes(UTF_8)))
        .hasMessageContaining("not a backup of Ottla");
  }

  @Test
  void aBackupThatTheServerGaveUpSaysWhy() throws IOException {
    RandomBackup backup = new RandomBackup(random);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    BackupWriter.begin(out, backup.heading).fail("the disk is full");

    assertThatThrownBy(() -> check(out.toByteArray()))
        .hasMessageContaining("the server gave it up: the disk is full");
  }

  @Test
  void tarAndSha256sumReadIt(@TempDir Path directory) throws Exception {
    RandomBackup backup = new RandomBackup(random);
    while (backup.batches.isEmpty() || backup.groups.isEmpty()) {
      backup = new RandomBackup(random);
    }
    Files.write(directory.resolve("b.tar"), backup.bytes);

    assertThat(run(directory, "tar", "-xf", "b.tar")).isEqualTo(0);
    assertThat(run(directory, "sha256sum", "-c", "--quiet", "manifest.sha256")).isEqualTo(0);
    assertThat(directory.resolve("backup.json")).hasBinaryContent(BackupJson.line(backup.heading));
    try (var files = Files.walk(directory.resolve("topics"))) {
      assertThat(files.filter(Files::isRegularFile)).hasSize(backup.batches.size());
    }
  }

  private static int run(Path directory, String... command) throws Exception {
    return new ProcessBuilder(command).directory(directory.toFile()).inheritIO().start().waitFor();
  }

  private static byte[] of(String heading) {
    byte[] json = heading.getBytes(UTF_8);
    return join(
        join(TarHeader.of("backup.json", json.length, 5), json, 0),
        new byte[TarHeader.paddingBytes(json.length)],
        0);
  }

  private static byte[] join(byte[] first, byte[] second, int from) {
    byte[] joined = Arrays.copyOf(first, first.length + second.length - from);
    System.arraycopy(second, from, joined, first.length, second.length - from);
    return joined;
  }

  private static void check(byte[] bytes) throws IOException {
    BackupReader.read(new ByteArrayInputStream(bytes), BackupContent.CHECKED_ONLY);
  }
}
