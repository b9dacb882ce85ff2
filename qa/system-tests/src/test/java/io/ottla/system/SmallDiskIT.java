package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.driver.FreePorts;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.testkit.TmpfsDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/**
 * Publishes 10 GiB to a server with three brokers on one 4 GiB disk, and reads all of it over both
 * protocols. The tiering settings have their defaults, so only the lack of space causes offloading.
 * The property {@code ottla.tiering.mib} sets another volume.
 */
@Tag("soak")
class SmallDiskIT {
  private static final long DISK_BYTES = 4L << 30;
  private static final int PARTITIONS = 3;
  private static final int VALUE_BYTES = 32 * 1024;
  private static final long EVENTS_PER_PARTITION =
      Math.ceilDiv(Long.getLong("ottla.tiering.mib", 10_240) << 20, PARTITIONS * VALUE_BYTES);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  @Test
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void historyOutgrowsTheDisk() throws Exception {
    // Not a temporary directory, which may be in memory.
    Path directory =
        Files.createTempDirectory(
            Files.createDirectories(Path.of("target").toAbsolutePath()), "small-disk");
    List<Integer> ports = FreePorts.find(4);
    try (TmpfsDisk disk =
            TmpfsDisk.mount(directory.resolve("disk"), DISK_BYTES)
                .orElseGet(() -> abort("cannot mount a tmpfs"));
        ServerProcess server = start(directory, disk, ports.getFirst());
        Api api = new Api(server.url())) {
      api.post(
              "/cluster",
              Api.object()
                  .put("name", "main")
                  .put("num_brokers", 3)
                  .put("kafka_port", ports.get(1)))
          .expect(201);
      api.post("/topic", Api.object().put("name", "t").put("partitions", PARTITIONS)).expect(201);
      String bootstrap = "127.0.0.1:" + ports.get(1);

      long startNanos = System.nanoTime();
      publish(bootstrap);
      report("published", startNanos);

      assertThat(api.get("/topic/t").expect(200).findValues("remote_bytes"))
          .anyMatch(size -> size.asLong() > 0);
      readWithKafka(bootstrap);
      report("read with Kafka", startNanos);
      for (int partition = 0; partition < PARTITIONS; partition++) {
        readWithHttp(api, partition);
      }
      report("read with HTTP", startNanos);
    } finally {
      new SystemDisk().deleteTree(directory.resolve("bucket"));
    }
  }

  private static void report(String phase, long startNanos) {
    System.out.printf(
        "%s after %s s%n", phase, Duration.ofNanos(System.nanoTime() - startNanos).toSeconds());
  }

  private static ServerProcess start(Path directory, TmpfsDisk disk, int port) throws Exception {
    BucketDirectories.initialize(directory.resolve("bucket"));
    PackagedServer packaged = PackagedServer.find(Path.of("../.."));
    List<String> arguments =
        List.of(
            "--port=" + port,
            "--data-dir=" + disk.root(),
            "--bucket=" + directory.resolve("bucket"),
            "--tiering-local-retention=1d",
            "--kafka-advertised=127.0.0.1");
    List<String> jvmOptions = new ArrayList<>(packaged.jvmOptions());
    jvmOptions.add("-XX:TieredStopAtLevel=4"); // for the intrinsic of SHA-256
    var command =
        new ServerProcess.Command(
            packaged.classPath(),
            jvmOptions,
            arguments,
            directory,
            directory.resolve("server.log"));
    ServerProcess server = ServerProcess.start(command, TIMEOUT);
    server.killAtExit();
    return server;
  }

  /** Returns a JSON string, so that both protocols return the same text. */
  private static String valueAt(int partition, long offset) {
    String unit = "p" + partition + "o" + offset;
    return '"' + unit.repeat(Math.ceilDiv(VALUE_BYTES, unit.length())) + '"';
  }

  /** The producer retries while the disk is full, because it may be faster than the uploads. */
  private static void publish(String bootstrap) throws Exception {
    Map<String, Object> config = new HashMap<>();
    config.put("bootstrap.servers", bootstrap);
    config.put("batch.size", 512 * 1024);
    config.put("delivery.timeout.ms", (int) TIMEOUT.toMillis());
    config.put("max.block.ms", TIMEOUT.toMillis());
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      Queue<Future<?>> pending = new ArrayDeque<>();
      for (long offset = 0; offset < EVENTS_PER_PARTITION; offset++) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
          pending.add(
              producer.send(
                  new ProducerRecord<>("t", partition, null, valueAt(partition, offset))));
        }
        while (pending.size() > 300) {
          pending.remove().get();
        }
      }
      for (Future<?> result : pending) {
        result.get();
      }
    }
  }

  private static void readWithKafka(String bootstrap) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "auto.offset.reset",
            "earliest",
            "isolation.level",
            "read_committed");
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(
          IntStream.range(0, PARTITIONS)
              .mapToObj(partition -> new TopicPartition("t", partition))
              .toList());
      long[] nextOffsets = new long[PARTITIONS];
      while (LongStream.of(nextOffsets).anyMatch(offset -> offset < EVENTS_PER_PARTITION)) {
        var records = consumer.poll(TIMEOUT);
        assertThat(records.count()).isPositive();
        for (ConsumerRecord<String, String> record : records) {
          assertThat(record.value())
              .isEqualTo(valueAt(record.partition(), nextOffsets[record.partition()]++));
        }
      }
    }
  }

  private static void readWithHttp(Api api, int partition) throws Exception {
    long offset = 0;
    while (offset < EVENTS_PER_PARTITION) {
      JsonNode events =
          api.get("/events?topic=t&partition=" + partition + "&offset=" + offset)
              .expect(200)
              .required("events");
      assertThat(events.size()).isPositive();
      for (JsonNode event : events) {
        assertThat(event.required("value").toString()).isEqualTo(valueAt(partition, offset++));
      }
    }
  }
}
