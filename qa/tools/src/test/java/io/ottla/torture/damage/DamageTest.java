package io.ottla.torture.damage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DamageTest {
  @TempDir private Path directory;

  @Test
  void reportsDamageIfAndOnlyIfFileChanged() throws IOException {
    long seed = Seeds.current();
    SplittableRandom random = new SplittableRandom(seed);
    Path oldCopy = Files.write(directory.resolve("old"), new byte[] {1, 2, 3});
    List<Damage> damageKinds = List.of(Damage.values());
    for (int i = 0; i < 500; i++) {
      byte[] bytes = new byte[random.nextInt(5_000)];
      random.nextBytes(bytes);
      Damage damage = damageKinds.get(random.nextInt(damageKinds.size()));
      Path file = Files.write(directory.resolve("file"), bytes);
      Path original = Files.write(directory.resolve("before"), bytes);

      Optional<String> description = damage.apply(file, oldCopy, random);

      boolean unchanged = Files.exists(file) && Files.mismatch(file, original) < 0;
      assertThat(description.isPresent()).as("%s, seed %d", damage, seed).isEqualTo(!unchanged);
    }
  }

  @Test
  void onlyDeletionAppliesToEmptyFileWithoutOldCopy() throws IOException {
    for (Damage damage : Damage.values()) {
      Path file = directory.resolve("empty");
      Files.deleteIfExists(file);
      Files.createFile(file);

      Optional<String> description =
          damage.apply(file, directory.resolve("none"), new SplittableRandom(1));

      assertThat(description.isPresent()).as(damage.toString()).isEqualTo(damage == Damage.DELETE);
    }
  }

  @Test
  void oldCopyReplacesEntireDirectory() throws IOException {
    Path oldCopy = Files.createDirectories(directory.resolve("old/part"));
    Files.writeString(oldCopy.resolve("a"), "old");
    Path current = Files.createDirectories(directory.resolve("now/part"));
    Files.writeString(current.resolve("a"), "new");
    Files.writeString(current.resolve("b"), "new");

    Damage.STALE_COPY.apply(current.getParent(), oldCopy.getParent(), new SplittableRandom(1));

    assertThat(current.resolve("a")).hasContent("old");
    assertThat(current.resolve("b")).doesNotExist();
  }
}
