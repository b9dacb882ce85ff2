package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.driver.Api;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.TmpfsDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a node whose disk is 80 % full catches up after an outage. The properties {@code
 * ottla.storedMiB} and {@code ottla.missedEvents} set the size. Requires permission to mount a
 * tmpfs.
 */
@Tag("soak")
class ReturningNodeIT {
  private static final int STORED_MIB = Integer.getInteger("ottla.storedMiB", 2_048);
  private static final int MISSED_EVENTS = Integer.getInteger("ottla.missedEvents", 100_000);
  private static final long MIB = 1 << 20;
  private static final int LARGE_EVENT_BYTES = 512 * 1024;
  private static final int PARTITIONS = 12;

  @TempDir private Path directory;
  private LocalNodes nodes;

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void nodeOnWellFilledDiskFetchesOnlyWhatItMissed() throws Exception {
    Optional<TmpfsDisk> mounted = TmpfsDisk.mount(diskOf(3), (2L * STORED_MIB + 2_048) * MIB);
    assumeTrue(mounted.isPresent(), "cannot mount a tmpfs");
    try (TmpfsDisk disk = mounted.get();
        LocalNodes started = LocalNodes.start(commands(), HangTimeout.DURATION);
        Api api = new Api(started.node(1).url())) {
      nodes = started;
      createTopic(api, "kept", PARTITIONS);
      publish(api, "kept", PARTITIONS, 2 * STORED_MIB, LARGE_EVENT_BYTES);
      await("journals purged").until(() -> disk.usedBytes() < (STORED_MIB + 80) * MIB);
      nodes.node(3).close();
      disk.resizeToUsage(80);

      publish(api, "kept", PARTITIONS, MISSED_EVENTS, 300);
      publishAndDelete(api, 620); // Exceeds the journal retention of one group.
      long missedBytes = segmentBytes(1) - segmentBytes(3);
      assertCatchesUp(missedBytes);

      nodes.node(3).close();
      publishAndDelete(api, 450); // The journal retains this, but its replay would not fit.
      assertCatchesUp(0);
    }
  }

  private void assertCatchesUp(long missedBytes) throws Exception {
    nodes.restart(3);
    try (Api api = new Api(nodes.node(3).url())) {
      await()
          .ignoreExceptionsInstanceOf(IOException.class)
          .untilAsserted(() -> {
            Api.Reply reply = api.get("/health/ready?scope=node");
            assertThat(reply.status()).as("%s", reply.body()).isEqualTo(200);
          });
      long fetchedBytes = metric(api, "ottla_copy_fetched_bytes_total");
      long reusedBytes = metric(api, "ottla_copy_reused_bytes_total");
      System.out.printf(
          "bytes: missed=%s fetched=%s reused=%s%n", missedBytes, fetchedBytes, reusedBytes);
      assertThat(fetchedBytes).isLessThan(missedBytes + MIB);
      assertThat(reusedBytes).isPositive();
    }
    for (Path segment : segments(1)) {
      assertThat(Files.mismatch(segment, topicsOf(3).resolve(topicsOf(1).relativize(segment))))
          .as("%s", segment)
          .isEqualTo(-1);
    }
  }

  private static long metric(Api api, String name) throws Exception {
    return (long)
        api.text("/metrics")
            .lines()
            .filter(line -> line.startsWith(name))
            .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
            .sum();
  }

  private List<ServerProcess.Command> commands() throws IOException {
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int node = 1; node <= 3; node++) {
      commands.add(
          new TestServer(Files.createDirectories(directory.resolve("node-" + node)))
              .command("--port", "0", "--data-dir", diskOf(node).resolve("data").toString()));
    }
    return commands;
  }

  private Path diskOf(int node) {
    return directory.resolve("disk-" + node);
  }

  private Path topicsOf(int node) {
    return diskOf(node).resolve("data/main/broker-" + node + "/topics");
  }

  private List<Path> segments(int node) throws IOException {
    List<Path> segments = new ArrayList<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      try (Stream<Path> files = Files.list(topicsOf(node).resolve("kept-" + partition))) {
        files.filter(file -> file.toString().endsWith(".log")).forEach(segments::add);
      }
    }
    return segments;
  }

  private long segmentBytes(int node) throws IOException {
    return segments(node).stream().mapToLong(segment -> segment.toFile().length()).sum();
  }

  private static void createTopic(Api api, String name, int partitions) throws Exception {
    await().until(() -> api.get("/health/ready").status() == 200);
    api.post(
            "/topic",
            Api.object().put("name", name).put("partitions", partitions).put("compression", "none"))
        .expect(201);
  }

  private static void publishAndDelete(Api api, int sizeMib) throws Exception {
    createTopic(api, "deleted", 1);
    publish(api, "deleted", 1, 2 * sizeMib, LARGE_EVENT_BYTES);
    api.delete("/topic/deleted").expect(204);
  }

  /**
   * Publishes one event per request, with one writer per partition. A failover may duplicate some.
   */
  private static void publish(Api api, String topic, int partitions, int count, int eventBytes)
      throws Exception {
    byte[] value = new byte[eventBytes];
    new Random(1).nextBytes(value);
    List<Callable<Void>> writers = new ArrayList<>();
    for (int partition = 0; partition < partitions; partition++) {
      String path = "/events?topic=" + topic + "&partition=" + partition;
      writers.add(() -> {
        for (int i = 0; i < Math.ceilDiv(count, partitions); i++) {
          Callable<Api.Reply> post = () -> api.post(path, "application/octet-stream", value);
          Api.Reply reply = post.call();
          if (reply.status() == 503) {
            reply = await().until(post, next -> next.status() != 503);
          }
          reply.expect(201);
        }
        return null;
      });
    }
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Void> writer : executor.invokeAll(writers)) {
        writer.get();
      }
    }
  }
}
