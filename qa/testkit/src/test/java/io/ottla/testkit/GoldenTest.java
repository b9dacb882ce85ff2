package io.ottla.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GoldenTest {
  @TempDir private Path directory;

  private Golden goldenWith(byte[] bytes) {
    Golden golden = new Golden(directory.resolve("expected"), directory.resolve("actual"));
    golden.add("sample", bytes);
    return golden;
  }

  private void createGoldenFile(byte[] bytes) throws IOException {
    assertThatThrownBy(goldenWith(bytes)::verify).hasMessageContaining("missing");
    Files.move(directory.resolve("actual"), directory.resolve("expected"));
    goldenWith(bytes).verify();
  }

  @Test
  void detectsAnyChangedByteEvenAmongZeros() throws IOException {
    byte[] bytes = new byte[100];
    bytes[3] = -1;
    createGoldenFile(bytes);

    for (int i = 0; i < bytes.length; i++) {
      byte[] changed = bytes.clone();
      changed[i] ^= 1;
      assertThatThrownBy(goldenWith(changed)::verify, "byte %d", i)
          .isInstanceOf(AssertionError.class);
    }
  }

  @Test
  void readReturnsTheBytesThatWereAdded() throws IOException {
    byte[] binary = new byte[100];
    binary[40] = -1;
    for (byte[] bytes : List.of(binary, new byte[40], new byte[] {'a', '\n', 'b'})) {
      Files.deleteIfExists(directory.resolve("expected"));
      createGoldenFile(bytes);

      assertThat(goldenWith(bytes).read("sam(ple)?")).containsExactly(bytes);
      assertThat(goldenWith(bytes).read("sam")).isEmpty();
    }
  }

  @Test
  void mismatchReportsLineAndLeavesGoldenFileUnchanged() throws IOException {
    createGoldenFile(new byte[] {'a', '\n', 'b'});

    assertThatThrownBy(goldenWith(new byte[] {'a', '\n', 'c'})::verify)
        .hasMessageContaining("line 3 of a golden file has changed\nwas: b\nnow: c");
    assertThat(directory.resolve("expected")).hasContent("== sample, 3 bytes\na\nb\n\n");
  }

  @Test
  void detectsAddedTrailingNewline() throws IOException {
    createGoldenFile(new byte[] {'a'});

    assertThatThrownBy(goldenWith(new byte[] {'a', '\n'})::verify).hasMessageContaining("2 bytes");
  }
}
