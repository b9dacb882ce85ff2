package io.ottla.server;

import static io.ottla.service.monitoring.ProblemAssertions.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.driver.DirectoryTrees;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.testkit.stability.Releases;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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
      verifyContents(zip, api);
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void raisingTheFeatureLevelKeepsTheContentsOfARelease(Path zip) throws Exception {
    unpack(zip, "data", "bucket");

    try (var server = start("--backup-interval=1s")) {
      server.post("/feature/upgrade", "{'level':%s}".formatted(FeatureLevel.LATEST)).expect(200);
      Cluster cluster = server.wiring().deployment.onlineClusters().getFirst();
      await()
          .until(() ->
              server.api().get("/queue/mails").status() == 200
                  && cluster.dataGroups().stream()
                      .allMatch(group ->
                          group
                              .localLeader()
                              .filter(leader -> leader.queues().legacyKeys().isEmpty())
                              .isPresent()));

      verifyContents(zip, server.api());
    }
  }

  @Test
  void lowerLevelListsItsMissingGuaranteesAndRefusesANewerBackup() throws Exception {
    BucketDirectories.initialize(directory.resolve("bucket"));
    try (var server =
        InProcessServer.start(
            directory.resolve("newer"), "--bucket=" + directory.resolve("bucket"))) {
      server.post("/cluster", "{'name':'main','num_brokers':1}").expect(201);
      server.post("/topic", "{'name':'t','partitions':1}").expect(201);
      server.wiring().deployment.onlineClusters().getFirst().backup().backUpNow(false);
    }
    var disk = new SystemDisk();
    List<Path> data = List.of(Files.createDirectory(directory.resolve("data")));
    DeploymentFiles.open(disk, data, new ClusterFiles(disk, data))
        .setFeatureLevel(FeatureLevel.V1_0);

    try (var server = start("--backup-interval=1s")) {
      assertProblem("feature_level_low", problemCodes(server));
      assertThat(server.restore("{'take_over':true}").expect(422).toString())
          .contains("ottla feature upgrade");

      server.post("/feature/upgrade", "{'level':%s}".formatted(FeatureLevel.LATEST)).expect(200);

      assertThat(problemCodes(server)).doesNotContain("feature_level_low");
      server.restore("{'take_over':true}").expect(201);
    }
  }

  private static List<String> problemCodes(InProcessServer server) throws Exception {
    return server.api().get("/problems").expect(200).findValuesAsString("code");
  }

  @ParameterizedTest
  @MethodSource("releases")
  void serverRestoresTheBucketOfARelease(Path zip) throws Exception {
    unpack(zip, "bucket");

    try (var server = start("--backup-interval=1s")) {
      server.restore("{'take_over':true}").expect(201);

      verifyContents(zip, server.api());
    }
  }

  private static void verifyContents(Path zip, Api api) throws Exception {
    GoldenContents.verify(api);
    if (!zip.getFileName().toString().startsWith("1.")) {
      GoldenContents.verifyOfLevelTwo(api);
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
