package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.driver.FreePorts;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.state.datagroup.DataGroupCheckpoint.PartitionCheckpoint;
import io.ottla.storage.log.LogCheckpoint;
import io.ottla.storage.segment.RemoteSegment;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the start of a packaged server with three brokers and the default heap, without and with
 * 50,000 offloaded segments in one partition. The segments are written into the checkpoints, and
 * have no objects. Runs only if selected by name, and needs the start-up cache that {@code
 * build/start-up-cache} creates.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class LongHistoryBenchmark {
  private static final int SEGMENTS = 50_000;
  private static final long SEGMENT_BYTES = 128 << 20;
  private static final int EVENTS_PER_REQUEST = 1000;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final long nowMs = System.currentTimeMillis();

  @TempDir private Path directory;

  @Test
  void start() throws Exception {
    try (ServerProcess server = startServer();
        Api api = new Api(server.url(), TIMEOUT)) {
      api.post("/cluster", Api.object().put("name", "c1").put("num_brokers", 3)).expect(201);
      api.post("/topic", Api.object().put("name", "t").put("partitions", 1)).expect(201);
      for (int count = 0; count < SEGMENTS; count += EVENTS_PER_REQUEST) {
        publish(api);
      }
      api.delete("/topic/t/events?partition=0&before=" + SEGMENTS).expect(200);
      assertThat(server.terminate(TIMEOUT)).isPresent();
    }
    try (ServerProcess server = startServer()) {
      report(0, server);
      assertThat(server.terminate(TIMEOUT)).isPresent();
    }

    for (int broker = 1; broker <= 3; broker++) {
      for (int group = 1; group <= 3; group++) {
        for (Path file :
            new SystemDisk()
                .list(directory.resolve("data/c1/broker-" + broker + "/checkpoints/" + group))) {
          addHistory(group, file);
        }
      }
    }

    try (ServerProcess server = startServer();
        Api api = new Api(server.url(), TIMEOUT)) {
      report(SEGMENTS, server);
      publish(api);
      assertThat(api.get("/topic/t").expect(200).findValues("remote_bytes"))
          .hasSize(3)
          .allMatch(size -> size.asLong() == SEGMENTS * SEGMENT_BYTES);
      assertThat(api.get("/cluster/c1/check").expect(200).required("equal").asBoolean()).isTrue();
      assertThat(server.terminate(TIMEOUT)).isPresent();
      assertThat(server.log()).content().doesNotContain("OutOfMemoryError");
    }
  }

  private ServerProcess startServer() throws Exception {
    PackagedServer packaged = PackagedServer.find(Path.of(".."));
    BucketDirectories.initialize(directory.resolve("bucket"));
    List<String> arguments =
        List.of(
            "--port=" + FreePorts.find(1).getFirst(),
            "--kafka-port=off",
            "--data-dir=" + directory.resolve("data"),
            "--bucket=" + directory.resolve("bucket"));
    ServerProcess server =
        ServerProcess.start(
            new ServerProcess.Command(
                packaged.classPath(),
                jvmOptions(packaged),
                arguments,
                directory,
                Files.createTempFile(directory, "server", ".log")),
            TIMEOUT);
    server.killAtExit();
    return server;
  }

  /** Enables both JIT compilers, as the launcher does, and makes an unusable cache an error. */
  private static List<String> jvmOptions(PackagedServer packaged) {
    List<String> options = new ArrayList<>(packaged.jvmOptions());
    options.addAll(List.of("-XX:TieredStopAtLevel=4", "-XX:AOTMode=on", "-Xlog:aot=error"));
    return options;
  }

  private static void publish(Api api) throws Exception {
    String events = String.join(",", Collections.nCopies(EVENTS_PER_REQUEST, "{\"value\":1}"));
    api.post("/events", Api.parse("{\"topic\":\"t\",\"events\":[" + events + "]}")).expect(201);
  }

  private static void report(int segments, ServerProcess server) {
    Duration cpuTime =
        ProcessHandle.of(server.pid()).orElseThrow().info().totalCpuDuration().orElseThrow();
    System.out.printf(
        "start with %s offloaded segments: %s ms, and %s ms of CPU time%n",
        segments, server.startupTime().toMillis(), cpuTime.toMillis());
  }

  private void addHistory(int group, Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    ByteBuffer header = ByteBuffer.wrap(bytes).position(2 * Integer.BYTES);
    Checkpoint old =
        Checkpoint.parse(new UUID(header.getLong(), header.getLong()), bytes).orElseThrow();
    DataGroupCheckpoint state = DataGroupCheckpoint.read(group, old.stateBytes());
    var changed =
        new DataGroupCheckpoint(
            group,
            state.partitions().stream().map(this::withHistory).toList(),
            state.expired(),
            state.splitCheckpoints(),
            state.components());
    Files.write(
        file,
        new Checkpoint(
                old.group(),
                old.term(),
                old.index(),
                old.files(),
                ByteBuffer.wrap(changed.toBytes()))
            .toBytes());
  }

  /** Replaces each deleted event with an offloaded segment. */
  private PartitionCheckpoint withHistory(PartitionCheckpoint partition) {
    LogCheckpoint log = partition.log();
    if (log.startOffset() != SEGMENTS) {
      return partition;
    }
    List<SegmentSummary> segments = new ArrayList<>();
    Map<Long, RemoteSegment> objects = new HashMap<>();
    for (long offset = 0; offset < SEGMENTS; offset++) {
      segments.add(new SegmentSummary(offset, 0, SEGMENT_BYTES, nowMs, nowMs, nowMs));
      String key = Long.toString(1_000_000_000 + offset).repeat(10);
      objects.put(
          offset, new RemoteSegment(key, SEGMENT_BYTES + 8, key.substring(0, 64), SEGMENT_BYTES));
    }
    segments.addAll(log.segments());
    return new PartitionCheckpoint(
        partition.metadata(),
        partition.config(),
        new LogCheckpoint(
            0, SEGMENTS, segments, log.epochs(), List.of(), List.of(), objects, List.of()),
        partition.producers(),
        partition.kafkaProducers(),
        partition.ids());
  }
}
