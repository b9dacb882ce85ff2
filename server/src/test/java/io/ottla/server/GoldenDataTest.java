package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Api;
import io.ottla.testkit.DirectoryTrees;
import io.ottla.testkit.stability.Releases;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Starts this build on the data directory of each release, and restores its bucket. {@link
 * ReplayEqualityTest} writes them.
 */
@Tag("merge")
class GoldenDataTest {
  @TempDir Path directory;

  static List<Path> releases() throws IOException {
    return Releases.ofCheckout().goldenData();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void serverStartsOnTheDataDirectoryOfARelease(Path zip) throws Exception {
    unpack(zip, "data", "bucket", "tokens.json", "token");
    String token = Files.readString(directory.resolve("token"));

    try (var server = start("--token-file=" + directory.resolve("tokens.json"));
        var api =
            new Api(URI.create("http://ops:" + token + "@" + server.api().url().getAuthority()))) {
      assertThat(server.api().get("/topic/orders").status()).isEqualTo(401);
      GoldenContents.verify(api);
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void serverRestoresTheBucketOfARelease(Path zip) throws Exception {
    unpack(zip, "bucket");

    try (var server = start("--backup-interval=1s")) {
      server.restore("{'take_over':true}").expect(201);

      GoldenContents.verify(server.api());
    }
  }

  private InProcessServer start(String flag) throws Exception {
    return InProcessServer.start(
        directory.resolve("data"), "--bucket=" + directory.resolve("bucket"), flag);
  }

  private void unpack(Path zip, String... names) throws IOException {
    try (FileSystem files = FileSystems.newFileSystem(zip)) {
      for (String name : names) {
        DirectoryTrees.copy(files.getPath(name), directory.resolve(name));
      }
    }
  }
}
