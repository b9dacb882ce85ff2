package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a server never takes an empty mount point for its bucket. */
class MissingMountTest {
  private static final String ADVICE = "ottla backup init";

  @Test
  void directoryIsABucketOnlyWhileItHasTheMarker(@TempDir Path data, @TempDir Path parent)
      throws Exception {
    Path bucket = Files.createDirectory(parent.resolve("bucket"));
    try (var server = InProcessServer.start(data, "--bucket=" + bucket)) {
      for (Api.Reply reply :
          List.of(
              server.post("/topic", "{'name':'t'}"),
              server.post("/cluster", "{'name':'c','num_brokers':1}"),
              server.restore("{}"))) {
        assertThat(reply.expect(503).toString()).contains(ADVICE);
      }
      assertThat(server.api().get("/backup").expect(200).toString()).contains(ADVICE);
      assertThat(bucket).isEmptyDirectory();

      assertThat(server.post("/backup/init", "{}").expect(200).toString()).contains("same device");
      server.post("/backup/init", "{}").expect(200);
      server.post("/cluster", "{'name':'c','num_brokers':1}").expect(201);
      server.post("/cluster/c/backup", "{}").expect(200);

      Path volume = Files.move(bucket, parent.resolve("volume"));
      Files.createDirectories(bucket.resolve(".uploads"));
      assertThat(server.post("/cluster/c/backup", "{'take_over':true}").expect(503).toString())
          .contains(ADVICE);
      assertThat(Files.move(bucket, parent.resolve("bare")).toFile().list())
          .containsExactly(".uploads");

      Files.move(volume, bucket);
      server.post("/cluster/c/backup", "{}").expect(200);
    }
  }

  @Test
  void directoryWithoutTheBackupOfAClusterIsInitializedOnlyByForce(
      @TempDir Path data, @TempDir Path parent) throws Exception {
    Path bucket = parent.resolve("bucket");
    BucketDirectories.initialize(bucket);
    try (var server = InProcessServer.start(data, "--bucket=" + bucket)) {
      server.post("/cluster", "{'name':'c','num_brokers':1}").expect(201);
      server.post("/cluster/c/backup", "{}").expect(200);
      Files.delete(bucket.resolve(".ottla-bucket"));
      server.post("/backup/init", "{}").expect(200);
      server.post("/cluster/c/backup", "{}").expect(200);
    }
    Files.move(bucket, parent.resolve("volume"));
    Files.createDirectory(bucket);

    try (var server = InProcessServer.start(data, "--bucket=" + bucket)) {
      assertThat(server.post("/backup/init", "{}").expect(503).toString())
          .contains("Mount the volume", "use force");
      assertThat(bucket).isEmptyDirectory();

      server.post("/backup/init", "{'force':true}").expect(200);
      server.post("/cluster/c/backup", "{'take_over':true}").expect(200);
    }
  }

  @Test
  void restoreFromElsewhereWaitsForTheVolume(@TempDir Path data, @TempDir Path parent)
      throws Exception {
    Path copy = parent.resolve("copy");
    try (var server = InProcessServer.start(data, "--bucket=off")) {
      server.post("/cluster", "{'name':'c','num_brokers':1}").expect(201);
      server.post("/cluster/c/backup?to=" + copy, "{}").expect(200);
    }

    try (var server =
        InProcessServer.start(parent.resolve("data"), "--bucket=" + parent.resolve("bucket"))) {
      assertThat(server.restore("from=" + copy, "{}").expect(503).toString()).contains(ADVICE);
    }
  }
}
