package io.ottla.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The behavior that every {@link ObjectStore} must have. */
abstract class ObjectStoreContract {
  @AutoClose ObjectStore store;

  /** Returns an empty store. */
  abstract ObjectStore newStore() throws IOException;

  @BeforeEach
  void open() throws IOException {
    store = newStore();
  }

  static byte[] randomBytes(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }

  @Test
  void probeSucceedsAndLeavesNoObject() throws IOException {
    new Bucket(store).probe();

    assertThat(store.list("")).isEmpty();
  }

  @Test
  void createNeverReplacesAnObject() throws IOException {
    assertThat(store.create("a/b", randomBytes(10))).isTrue();
    assertThat(store.create("a/b", randomBytes(20))).isFalse();

    assertThat(StoredObjects.read(store, "a/b")).isEqualTo(randomBytes(10));
  }

  @Test
  void replaceWritesAnObjectWhetherOrNotItExists() throws IOException {
    store.replace("a/b", Content.of(randomBytes(10)));
    store.replace("a/b", Content.of(randomBytes(20)));

    assertThat(StoredObjects.read(store, "a/b")).isEqualTo(randomBytes(20));
  }

  @Test
  void concurrentCreatesHaveOneWinner() throws Exception {
    List<Future<Boolean>> results;
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      results =
          IntStream.range(0, 8)
              .mapToObj(writer ->
                  executor.submit(
                      () -> store.create("restore-point/1", new byte[] {(byte) writer})))
              .toList();
    }

    assertThat(IntStream.range(0, 8).filter(writer -> results.get(writer).resultNow()))
        .containsExactly((int) StoredObjects.read(store, "restore-point/1")[0]);
  }

  @Test
  void readsRangesOfConcatenatedFiles(@TempDir Path directory) throws IOException {
    byte[] bytes = randomBytes(600_000);
    Path file = Files.write(directory.resolve("file"), bytes);
    store.create(
        "a",
        Content.concat(
            List.of(
                Content.of(new SystemDisk(), file, 400_000),
                Content.of(new byte[0]),
                Content.of(Arrays.copyOfRange(bytes, 400_000, 600_000)))));

    assertThat(StoredObjects.read(store, "a")).isEqualTo(bytes);
    assertThat(store.get("a", 7, 500_000)).isEqualTo(Arrays.copyOfRange(bytes, 7, 500_007));
    assertThat(store.get("a", 599_999, 1)).containsExactly(bytes[599_999]);
    assertThat(store.get("a", 5, 0)).isEmpty();
  }

  @Test
  void storesEmptyObject() throws IOException {
    store.create("a", new byte[0]);

    assertThat(StoredObjects.read(store, "a")).isEmpty();
  }

  @Test
  void rangeBeyondTheEndFails() throws IOException {
    store.create("a", randomBytes(10));

    assertThatThrownBy(() -> store.get("a", 5, 6)).isExactlyInstanceOf(BucketException.class);
    assertThatThrownBy(() -> store.get("a", 20, 1)).isExactlyInstanceOf(BucketException.class);
  }

  @Test
  void abandonedDownloadsReleaseTheirConnections() throws IOException {
    byte[] bytes = randomBytes(100_000);
    store.create("a", bytes);

    for (int i = 0; i < 70; i++) {
      try (InputStream in = store.open("a")) {
        assertThat((byte) in.read()).isEqualTo(bytes[0]);
      }
    }
  }

  @Test
  void failureOfTheContentIsNotAFailureOfTheStore() throws IOException {
    Content truncated = new Content(11, () -> new ByteArrayInputStream(new byte[10]));

    assertThatThrownBy(() -> store.create("a", truncated)).isExactlyInstanceOf(IOException.class);
    assertThat(store.list("")).isEmpty();
  }

  @Test
  void deleteIsIdempotent() throws IOException {
    store.create("a/b/c", randomBytes(1));

    store.delete("a/b/c");
    store.delete("a/b/c");

    assertThatThrownBy(() -> StoredObjects.read(store, "a/b/c"))
        .isInstanceOf(NoSuchObjectException.class);
    assertThatThrownBy(() -> store.get("a/b/c", 0, 1)).isInstanceOf(NoSuchObjectException.class);
    assertThat(store.listDirectories("")).isEmpty();
  }

  @Test
  void listsInKeyOrderFromEveryPosition() throws IOException {
    // '-' and '.' sort before '/', and digits after it.
    List<String> keys = List.of("a-1/x", "a.json", "a/b/1", "a/b/2", "a/c", "a0/x", "b");
    for (String key : keys.reversed()) {
      store.create(key, randomBytes(3));
    }

    for (int i = 0; i < keys.size(); i++) {
      assertThat(store.list("", keys.get(i), 2))
          .extracting(ObjectInfo::key)
          .isEqualTo(keys.stream().skip(i + 1).limit(2).toList());
    }
    assertThat(store.list("a")).extracting(ObjectInfo::key).isEqualTo(keys.subList(0, 6));
    assertThat(store.list("a/c")).containsExactly(new ObjectInfo("a/c", 3));
    assertThat(store.list("none/")).isEmpty();
    assertThat(store.listDirectories("")).containsExactly("a", "a-1", "a0");
    assertThat(store.listDirectories("a/")).containsExactly("b");
  }

  @Test
  @Tag("soak")
  void listsMoreThanOnePage() throws IOException {
    for (int i = 0; i < 1_002; i++) {
      store.create("a/" + i, new byte[1]);
    }

    assertThat(store.list("a/")).hasSize(1_002).doesNotHaveDuplicates();
    assertThat(store.list("a/", "", 1_001)).hasSize(1_001);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "/a", "a/", "a//b", "../a", "a/../../b", ".uploads/a"})
  void rejectsKeysThatCouldLeaveTheStore(String key) {
    assertThatThrownBy(() -> store.create(key, new byte[1]))
        .hasMessageContaining("invalid object key");
    assertThatThrownBy(() -> StoredObjects.read(store, key))
        .hasMessageContaining("invalid object key");
    assertThatThrownBy(() -> store.delete(key)).hasMessageContaining("invalid object key");
  }
}
