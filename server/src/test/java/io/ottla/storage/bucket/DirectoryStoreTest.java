package io.ottla.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryStoreTest extends ObjectStoreContract {
  @TempDir private Path directory;

  @Override
  ObjectStore newStore() {
    return new DirectoryStore(root());
  }

  private Path root() {
    return directory.resolve("bucket");
  }

  @Test
  void listingKeepsItsOrderAcrossTheScansOfALargeDirectory(@TempDir Path large) throws IOException {
    List<String> keys = new ArrayList<>();
    for (int i = 0; i < 1_030; i++) {
      keys.add("a-" + i);
    }
    keys.addAll(List.of("a/b", "b/c")); // The name "a" is in the first scan, but its key is not.
    for (String key : keys) {
      Files.createDirectories(large.resolve(key).getParent());
      Files.createFile(large.resolve(key));
    }
    keys.sort(null);
    var listed = new DirectoryStore(large);

    assertThat(listed.list("")).extracting(ObjectInfo::key).isEqualTo(keys);
    assertThat(listed.list("", keys.get(2), 2_000))
        .extracting(ObjectInfo::key)
        .isEqualTo(keys.subList(3, keys.size()));
    assertThat(listed.listDirectories("")).containsExactly("a", "b");
  }

  @Test
  void missingDirectoryIsNotAnEmptyStore() {
    assertThatThrownBy(() -> store.list("")).hasMessageContaining("the directory does not exist");
    assertThatThrownBy(() -> StoredObjects.read(store, "a"))
        .isExactlyInstanceOf(BucketException.class);
    assertThat(root()).doesNotExist();
  }

  @Test
  void writesNothingToTheMountPointOfAnUnmountedVolume() throws IOException {
    store.create("a", new byte[1]);
    Path volume = Files.move(root(), directory.resolve("volume"));
    Files.createDirectory(root());

    assertThatThrownBy(() -> store.create("b", new byte[1])).hasMessageContaining("unmounted");
    assertThat(root()).isEmptyDirectory();

    Files.move(volume, root(), StandardCopyOption.REPLACE_EXISTING);
    assertThat(store.create("b", new byte[1])).isTrue();
  }

  @Test
  void unmountedVolumeIsNotReportedAsMissingObjects() throws IOException {
    store.create("a", new byte[1]);
    ObjectStore reader = newStore();
    assertThat(StoredObjects.read(reader, "a")).hasSize(1);

    Files.move(root(), directory.resolve("volume"));
    Files.createDirectory(root());

    for (ObjectStore each : List.of(store, reader)) {
      assertThatThrownBy(() -> StoredObjects.read(each, "a"))
          .isExactlyInstanceOf(BucketException.class);
      assertThatThrownBy(() -> each.list("")).hasMessageContaining("unmounted");
      assertThatThrownBy(() -> each.listDirectories("")).hasMessageContaining("unmounted");
      assertThatThrownBy(() -> each.delete("a")).hasMessageContaining("unmounted");
      assertThatThrownBy(() -> each.create("b", new byte[1])).hasMessageContaining("unmounted");
    }
  }

  @Test
  void deletesOnlyAbandonedUploads() throws IOException {
    store.create("a", new byte[1]);
    Path running = Files.createFile(root().resolve(".uploads/running"));
    Files.setLastModifiedTime(
        Files.createFile(root().resolve(".uploads/abandoned")), FileTime.from(Instant.EPOCH));

    store.create("b", new byte[1]);

    assertThat(new SystemDisk().list(root().resolve(".uploads"))).containsExactly(running);
    assertThat(store.list("")).hasSize(2);
  }

  @Test
  void onlyTheOwnerCanReadObjects() throws IOException {
    store.create("a", new byte[1]);

    assertThat(Files.getPosixFilePermissions(root().resolve("a")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }
}
