package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.backup.restore.BackupCopier;
import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.platform.result.ServiceException;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Runs every command that needs no force option, in random orders, on a second server that has the
 * bucket of the first. Any of them may be rejected. The model is that the first server's offloaded
 * segments stay in the bucket, and that it can read all of its events whenever it runs.
 */
@Tag("soak")
class TwoServersModelTest {
  private static final int STEPS = 60;
  private static final Duration RETENTION = Duration.ofMillis(300);

  @TempDir private Path parent;

  private enum Command {
    STOP_OR_START_FIRST,
    BACK_UP_FIRST,
    RESTART_SECOND,
    CLONE_FIRST,
    START_IMAGE_OF_FIRST,
    INITIALIZE_BUCKET,
    CREATE_CLUSTER,
    RESTORE,
    RESTORE_EARLIER,
    REWIND,
    DRILL,
    RESTORE_TOPIC,
    RESTORE_FROM_COPY,
    BACK_UP,
    BACK_UP_TO_A_DIRECTORY,
    COPY_INTO_BUCKET,
    DELETE_EVENTS,
    DELETE_TOPIC,
    DELETE_CLUSTER,
    DELETE_BACKUPS,
    RETIRE_HOLDERS
  }

  @Test
  void noCommandWithoutForceMakesAnEventOfTheFirstServerUnreadable() {
    Seeds.tryEach(
        4,
        seed -> {
          Random random = new Random(seed);
          check(Stream.generate(() -> choose(random)).limit(STEPS).toList());
        });
  }

  @Test
  void noCommandOnAnImageMakesAnEventOfTheStoppedFirstServerUnreadable() {
    Seeds.tryEach(
        1,
        seed -> {
          List<Command> history =
              new ArrayList<>(
                  List.of(Command.BACK_UP, Command.RESTART_SECOND, Command.DELETE_EVENTS));
          Collections.shuffle(history, new Random(seed));
          history.addFirst(Command.START_IMAGE_OF_FIRST);
          history.addAll(
              List.of(Command.DELETE_TOPIC, Command.DELETE_CLUSTER, Command.DELETE_BACKUPS));
          check(history);
        });
  }

  private void check(List<Command> history) throws IOException {
    try (var servers = new Servers(Files.createTempDirectory(parent, "seed"))) {
      servers.start();
      for (int step = 0; step < history.size(); step++) {
        servers.run(history.get(step));
        assertThat(servers.store.list(""))
            .as("%s", history.subList(0, step + 1))
            .containsAll(servers.offloaded);
      }
      servers.startFirst();
    }
  }

  /** Favors restores, because the other commands can do harm only after one. */
  private static Command choose(Random random) {
    Command[] commands = Command.values();
    return random.nextInt(5) == 0 ? Command.RESTORE : commands[random.nextInt(commands.length)];
  }

  private static final class Servers implements AutoCloseable {
    final MemoryStore store = new MemoryStore();
    List<ObjectInfo> offloaded = List.of();

    private final MemoryStore copy = new MemoryStore();
    private final Path directory;
    private @Nullable EmbeddedDeployment first;
    private EmbeddedDeployment second;
    private String secondName = "second";
    private String backup = "";

    Servers(Path directory) throws IOException {
      this.directory = directory;
      this.second = open(secondName);
    }

    private EmbeddedDeployment open(String name) throws IOException {
      return SecondServerTest.open(directory.resolve(name), store, RETENTION);
    }

    void start() throws IOException {
      first = open("first");
      SecondServerTest.createHistory(first.api());
      // The active segment begins at offset 30, and its earlier objects are garbage.
      offloaded =
          store.list("").stream()
              .filter(object -> object.key().matches(".*/segment/.*[012]0\\.log-.*"))
              .filter(object -> object.sizeBytes() > 1_000)
              .toList();
      assertThat(offloaded).hasSize(3);
      backup = store.listDirectories("").getFirst();
      first.api().post("/cluster/c/backup?to=" + directory.resolve("copy"), "{}").ok(200);
      copy(store, copy);
    }

    void run(Command command) throws IOException {
      Api api = second.api();
      String restore = "cluster=" + backup;
      switch (command) {
        case STOP_OR_START_FIRST -> stopOrStartFirst();
        case BACK_UP_FIRST ->
            Optional.ofNullable(first)
                .ifPresent(server -> server.api().post("/cluster/c/backup", "{}"));
        case RESTART_SECOND -> {
          second.close();
          startSecond();
        }
        case CLONE_FIRST -> cloneFirst(false);
        case START_IMAGE_OF_FIRST -> cloneFirst(true);
        case INITIALIZE_BUCKET -> api.post("/backup/init", "{}");
        case CREATE_CLUSTER -> api.post("/cluster", "{\"name\":\"c\",\"num_brokers\":1}");
        case RESTORE -> api.restore(restore, "{}");
        case RESTORE_EARLIER -> api.restore(restore + "&at=" + oldestRestorePoint(), "{}");
        case REWIND ->
            api.restore("cluster=c&rewind=true&force=true&at=" + oldestRestorePoint(), "{}");
        case DRILL -> api.restore(restore + "&drill=true", "{}");
        case RESTORE_TOPIC -> api.restore(restore + "&topics=t", "{}");
        case RESTORE_FROM_COPY -> api.restore("from=" + directory.resolve("copy"), "{}");
        case BACK_UP -> api.post("/cluster/c/backup", "{}");
        case BACK_UP_TO_A_DIRECTORY ->
            api.post("/cluster/c/backup?to=" + directory.resolve("other"), "{}");
        case COPY_INTO_BUCKET -> copy(copy, store);
        case DELETE_EVENTS -> collectAfter(api.delete("/topic/t/events?partition=0&before=30"));
        case DELETE_TOPIC -> collectAfter(api.delete("/topic/t"));
        case DELETE_CLUSTER -> api.delete("/cluster/c");
        case DELETE_BACKUPS ->
            store.listDirectories("").forEach(name -> api.delete("/backup/" + name));
        case RETIRE_HOLDERS -> retireHolders();
      }
    }

    private void startSecond() throws IOException {
      second = open(secondName);
      eventually(() -> second.api().get("/health/ready").ok(200));
    }

    /** Replaces the second server with a copy of the first one, which then stays stopped. */
    private void cloneFirst(boolean isImage) throws IOException {
      if (first != null) {
        stopOrStartFirst();
      }
      second.close();
      secondName = "clone-" + UUID.randomUUID();
      SecondServerTest.copyData(directory.resolve("first"), directory.resolve(secondName), isImage);
      startSecond();
    }

    private void copy(MemoryStore from, MemoryStore to) {
      try {
        BackupCopier.copy(
            from, to, Optional.of(backup), Optional.empty(), RestoreProgress.NONE, _ -> {});
      } catch (ServiceException _) {
        // A rejected copy is also a step of the model.
      }
    }

    private Optional<JsonNode> listed() {
      return second
          .api()
          .get("/backup")
          .ok(200)
          .get("clusters")
          .valueStream()
          .filter(entry -> backup.endsWith(entry.get("id").asString()))
          .findAny();
    }

    private String oldestRestorePoint() {
      return listed().orElseThrow().path("oldest_restore_point").asString("");
    }

    /** Lets the deletion take its full effect, if the second server writes the first's backup. */
    private void collectAfter(Api.Response deletion) throws IOException {
      if (deletion.status() < 300
          && second.api().post("/cluster/c/backup", "{}").status() == 200
          && listed().orElseThrow().get("state").asString().equals("active")) {
        SecondServerTest.awaitCollection(second.api(), store, backup);
      }
    }

    /** Retiring the first server while it is stopped is the one way to give up its events. */
    private void retireHolders() {
      String path = "/backup/" + backup + "/leases";
      if (first != null) {
        for (JsonNode lease : second.api().get(path).ok(200).get("leases")) {
          second.api().delete(path + "/" + lease.get("holder").asString());
        }
      }
    }

    private void stopOrStartFirst() throws IOException {
      if (first == null) {
        startFirst();
      } else {
        first.close();
        first = null;
      }
    }

    void startFirst() throws IOException {
      if (first == null) {
        first = open("first");
      }
      SecondServerTest.assertHistoryIsReadable(first.api());
      ClusterArchiver archiver = first.deployment().onlineClusters().getFirst().backup();
      eventually(() ->
          assertThat(second.api().get("/backup/" + backup + "/leases").ok(200).get("leases"))
              .filteredOn(
                  lease -> lease.get("holder").asString().equals(archiver.holderId().toString()))
              .anyMatch(lease -> !lease.get("state").asString().equals("expired")));
    }

    @Override
    public void close() throws IOException {
      second.close();
      if (first != null) {
        first.close();
      }
    }
  }
}
