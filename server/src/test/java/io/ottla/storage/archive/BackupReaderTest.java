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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reads random backups, both intact and corrupt. Reproduce a failure with {@code -Dottla.seed=…}.
 */
class BackupReaderTest {
  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final Random random = new Random(seed);

  @Test
  void intactBackupRoundTrips() throws IOException {
    for (int round = 0; round < 200; round++) {
      RandomBackup backup = new RandomBackup(random);
      List<String> batches = new ArrayList<>();
      List<GroupCommits> groups = new ArrayList<>();

      BackupManifest manifest =
          BackupReader.read(
              new ByteArrayInputStream(backup.bytes),
              new BackupVisitor() {
                @Override
                public void onHeader(BackupHeader header) {
                  assertThat(header).isEqualTo(backup.header);
                }

                @Override
                public void onBatches(int topic, int partition, ByteBuffer buffer) {
                  batches.add(RandomBackup.fingerprint(topic, partition, buffer));
                }

                @Override
                public void onGroup(GroupCommits group) {
                  groups.add(group);
                }
              });

      assertThat(batches).as("seed=%d", seed).isEqualTo(backup.batches);
      assertThat(groups).as("seed=%d", seed).isEqualTo(backup.groups);
      assertThat(manifest.groupCount()).isEqualTo(groups.size());
    }
  }

  @Test
  @Tag("slow")
  void rejectsBackupTruncatedAtAnyLength() throws IOException {
    byte[] intact = new RandomBackup(random).bytes;
    for (int length = 0; length < intact.length; length++) {
      byte[] truncated = Arrays.copyOf(intact, length);

      assertThatThrownBy(() -> verify(truncated))
          .as("length=%d seed=%d", length, seed)
          .isInstanceOf(DamagedBackupException.class)
          .hasMessageContaining("truncated")
          .hasMessageContaining("byte " + length);
    }
  }

  @Test
  void detectsBitFlipInAnyByte() throws IOException {
    byte[] intact = new RandomBackup(random).bytes;
    for (int position = 0; position < intact.length; position++) {
      byte[] corrupt = intact.clone();
      corrupt[position] ^= (byte) (1 << random.nextInt(8));

      assertThatThrownBy(() -> verify(corrupt))
          .as("position=%d seed=%d", position, seed)
          .isInstanceOf(DamagedBackupException.class);
    }
  }

  @Test
  void rejectsTrailingBytes() throws IOException {
    byte[] intact = new RandomBackup(random).bytes;

    assertThatThrownBy(() -> verify(Arrays.copyOf(intact, intact.length + 1)))
        .isInstanceOf(DamagedBackupException.class)
        .hasMessageContaining("unexpected data after the end")
        .hasMessageContaining("byte " + intact.length);
  }

  @Test
  void detectsMissingFile() throws IOException {
    RandomBackup backup = new RandomBackup(random);
    while (backup.batches.size() < 2) {
      backup = new RandomBackup(random);
    }
    int resumePosition = backup.bytes.length;
    byte[] withoutFile = new byte[0];
    for (int position = 0, fileIndex = 0; fileIndex < 3; fileIndex++) {
      long size = TarHeader.sizeBytes(Arrays.copyOfRange(backup.bytes, position, position + 512));
      int next = position + 512 + (int) size + TarHeader.paddingBytes(size);
      if (fileIndex == 1) { // Remove the first batch file.
        resumePosition = next;
        withoutFile = concat(Arrays.copyOf(backup.bytes, position), backup.bytes, resumePosition);
      }
      position = next;
    }
    byte[] incomplete = withoutFile;

    assertThatThrownBy(() -> verify(incomplete))
        .as("seed=%d", seed)
        .isInstanceOf(DamagedBackupException.class);
  }

  @Test
  void reportsUnsupportedVersionAndUnknownFormat() {
    assertThatThrownBy(
            () ->
                verify(archiveWithHeader("{\"format\":\"ottla-backup\",\"version\":3,\"new\":1}")))
        .hasMessageContaining("version 3")
        .hasMessageContaining("a newer version of Ottla");
    assertThatThrownBy(
            () -> verify(archiveWithHeader("{\"format\":\"ottla-backup\",\"version\":0}")))
        .hasMessageContaining("the version of Ottla that created it");
    assertThatThrownBy(() -> verify(new byte[5000])).hasMessageContaining("not an Ottla backup");
    assertThatThrownBy(() -> verify("PK".repeat(3000).getBytes(UTF_8)))
        .hasMessageContaining("not an Ottla backup");
  }

  @Test
  void reportsReasonWhenServerAbortedBackup() throws IOException {
    RandomBackup backup = new RandomBackup(random);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    BackupWriter.begin(out, backup.header).abort("the disk is full");

    assertThatThrownBy(() -> verify(out.toByteArray()))
        .hasMessageContaining("the server aborted it: the disk is full");
  }

  @Test
  void backupIsCompatibleWithTarAndSha256sum(@TempDir Path directory) throws Exception {
    RandomBackup backup = new RandomBackup(random);
    while (backup.batches.isEmpty() || backup.groups.isEmpty()) {
      backup = new RandomBackup(random);
    }
    Files.write(directory.resolve("b.tar"), backup.bytes);

    assertThat(run(directory, "tar", "-xf", "b.tar")).isEqualTo(0);
    assertThat(run(directory, "sha256sum", "-c", "--quiet", "manifest.sha256")).isEqualTo(0);
    assertThat(directory.resolve("backup.json"))
        .hasBinaryContent(BackupJson.writeLine(backup.header));
    try (var files = Files.walk(directory.resolve("topics"))) {
      assertThat(files.filter(Files::isRegularFile)).hasSize(backup.batches.size());
    }
  }

  private static int run(Path directory, String... command) throws Exception {
    return new ProcessBuilder(command).directory(directory.toFile()).inheritIO().start().waitFor();
  }

  private static byte[] archiveWithHeader(String header) {
    byte[] json = header.getBytes(UTF_8);
    return concat(
        concat(TarHeader.encode("backup.json", json.length, 5), json, 0),
        new byte[TarHeader.paddingBytes(json.length)],
        0);
  }

  private static byte[] concat(byte[] first, byte[] resumePosition, int from) {
    byte[] joined = Arrays.copyOf(first, first.length + resumePosition.length - from);
    System.arraycopy(resumePosition, from, joined, first.length, resumePosition.length - from);
    return joined;
  }

  private static void verify(byte[] bytes) throws IOException {
    BackupReader.read(new ByteArrayInputStream(bytes), BackupVisitor.DISCARD);
  }
}
