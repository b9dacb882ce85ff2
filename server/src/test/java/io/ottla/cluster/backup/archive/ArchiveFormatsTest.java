package io.ottla.cluster.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.identity.FormatVersion;
import io.ottla.replication.api.TestEntries;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Pins the keys and bytes of a backup, which all later builds must be able to restore. */
class ArchiveFormatsTest {
  private static final UUID ID = new UUID(1, 2);
  private static final ObjectRef OBJECT = new ObjectRef("key", 1, "hash");
  private static final RestorePoint RESTORE_POINT =
      new RestorePoint(
          2,
          1,
          RestorePoint.Kind.CONTINUOUS,
          ID,
          false,
          3,
          14,
          1,
          4,
          new RestorePoint.Counters(5, 6, 7),
          List.of(new GroupCut(0, 5, 9, 10, new SnapshotRef(OBJECT, 8, 11, 12), 13)),
          List.of(new WalObject(OBJECT, List.of(new WalObject.Range(0, 8, 9, 1)))),
          FeatureLevel.V1_0,
          /* requiresAuthentication= */ false);

  @Test
  void objectsMatchTheirGoldenFile() throws IOException {
    List<String> keys =
        List.of(
            ObjectKeys.restorePoint(7),
            ObjectKeys.newWal(7),
            ObjectKeys.newSnapshot(1, 2, 7),
            ObjectKeys.newCheckpoint(1, 2, 7),
            ObjectKeys.newFile(ID, 3, "00000000000000000004.1.log", 7));
    Golden golden = Golden.named("bucket-objects");

    golden.add("keys", String.join("\n", keys).replaceAll("[0-9a-f]{32}", "RANDOM"));
    golden.add("a restore point", ArchiveJson.encode(RESTORE_POINT));
    golden.add(
        "a WAL entry",
        WalObject.encode(1, TestEntries.of(2, 3, 4, ByteBuffer.wrap(new byte[] {5}))));

    assertThat(keys)
        .isNotEmpty()
        .allMatch(key -> ObjectKeys.generation(key).equals(OptionalLong.of(7)));
    golden.verify();
  }

  @Test
  void everyChangedByteAndTruncationOfARestorePointIsDamage() throws IOException {
    byte[] intact = ArchiveJson.encode(RESTORE_POINT);
    assertThat(ArchiveJson.decode("key", intact, RestorePoint.class)).isEqualTo(RESTORE_POINT);

    for (int position = 0; position < intact.length; position++) {
      byte[] changed = intact.clone();
      changed[position] ^= 1;
      for (byte[] damaged : List.of(changed, Arrays.copyOf(intact, position))) {
        assertThatThrownBy(() -> ArchiveJson.decode("key", damaged, RestorePoint.class))
            .isInstanceOf(DamagedArchiveException.class);
      }
    }
  }

  @Test
  void negativeSizeCannotDefeatTheLimitOfAReadAhead() {
    assertThatThrownBy(() -> new ObjectRef("key", -1, "hash"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void newerLevelIsRejectedButIsNotDamage() {
    assertThatThrownBy(() -> decodeRestorePoint(999, "{}"))
        .isInstanceOf(UnsupportedArchiveException.class)
        .hasMessageContaining("newer version");
  }

  @Test
  void otherVersionsAreRejectedWhateverTheirLevel() {
    for (String markers : List.of("\"level\":1", "\"level\":2", "\"version\":4,\"level\":1")) {
      assertThatThrownBy(() -> decodeRestorePoint(markers, "{}"))
          .isInstanceOf(UnsupportedArchiveException.class)
          .hasMessageContaining("older build");
    }
    assertThatThrownBy(() -> decodeRestorePoint("\"version\":999,\"level\":1", "{}"))
        .hasMessageContaining("newer version");
  }

  @Test
  void unknownFieldIsRejectedBeforeItsValueIsParsed() {
    assertThatThrownBy(() -> decodeRestorePoint(1, "{\"padding\":[1,?"))
        .hasMessageContainingAll("object key", "padding");
    String counters = "{\"counters\":{\"term\":1,\"consumers\":1,\"producers\":1,\"last\":1}}";
    assertThatThrownBy(() -> decodeRestorePoint(1, counters))
        .hasMessageContaining("unknown field last");
  }

  @Test
  void longStringIsNotParsed() {
    assertThatThrownBy(() -> decodeRestorePoint(1, "{\"kind\":\"" + "x".repeat(100_000) + "\"}"))
        .hasMessageContainingAll("object key", "exceeds the maximum");
  }

  private static RestorePoint decodeRestorePoint(int level, String content) throws IOException {
    return decodeRestorePoint(
        "\"version\":" + FormatVersion.CURRENT + ",\"level\":" + level, content);
  }

  private static RestorePoint decodeRestorePoint(String markers, String content)
      throws IOException {
    String body = markers + ",\"content\":" + content + "}";
    String text =
        "{\"sha256\":\""
            + ObjectRef.sha256Of(ByteBuffer.wrap(body.getBytes(StandardCharsets.UTF_8)))
            + "\","
            + body;
    return ArchiveJson.decode("key", text.getBytes(StandardCharsets.UTF_8), RestorePoint.class);
  }
}
