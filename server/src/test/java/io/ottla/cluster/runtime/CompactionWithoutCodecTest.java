package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.maintenance.TestMaintenance;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a missing compression library does not block compaction of topics with other codecs.
 */
@Tag("soak")
class CompactionWithoutCodecTest {
  private static final int GROUPS = 3;

  @TempDir Path data;

  @Test
  void missingCodecBlocksOnlyPartitionsThatUseIt() throws Exception {
    try (var deployment = TestDeployment.open(config(data))) {
      deployment.createCluster("c1", GROUPS);
      for (Compression codec : List.of(Compression.ZSTD, Compression.GZIP)) {
        createTopic(deployment, codec);
        publish(deployment, codec.configName());
      }
    }

    Object compactions = compactWith(new ZstdHidingClassLoader());

    assertThat(compactions)
        .isEqualTo(
            Map.of(
                "gzip-0", true, "gzip-1", true, "gzip-2", true, "zstd-0", false, "zstd-1", false,
                "zstd-2", false));
  }

  private Object compactWith(ClassLoader loader) throws ReflectiveOperationException {
    Thread thread = Thread.currentThread();
    ClassLoader previousLoader = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      Method compact =
          loader
              .loadClass(CompactionWithoutCodecTest.class.getName())
              .getDeclaredMethod("compact", Path.class);
      compact.setAccessible(true);
      return compact.invoke(null, data);
    } finally {
      thread.setContextClassLoader(previousLoader);
    }
  }

  /**
   * Runs compaction sweeps and returns, by partition, whether the first segment is compacted.
   * Invoked by reflection.
   */
  static Map<String, Boolean> compact(Path data) throws IOException {
    try (var deployment = TestDeployment.open(config(data))) {
      deployment.awaitReady();
      Cluster cluster = deployment.deployment().onlineClusters().getFirst();
      return await()
          .until(
              () -> {
                // A group that has no leader right now is covered by the next sweep.
                TestMaintenance.compactor(cluster.maintenance()).sweep();
                return compactedByPartition(cluster);
              },
              results ->
                  results.values().stream().filter(compacted -> compacted).count() == GROUPS);
    }
  }

  private static Map<String, Boolean> compactedByPartition(Cluster cluster) {
    Map<String, Boolean> compactions = new TreeMap<>();
    for (DataGroup group : cluster.dataGroups()) {
      LeaderReplica leader = TestDeployment.awaitLeaderReplica(group);
      for (PartitionId id : leader.configs().keySet()) {
        Topic topic = cluster.view().topic(id.topicId()).orElseThrow();
        SegmentSummary first = leader.reader().segments(id.topicId(), id.partition()).getFirst();
        if (!topic.internal()) {
          compactions.put(topic.name() + "-" + id.partition(), first.compactions() > 0);
        }
      }
    }
    return compactions;
  }

  /**
   * Hides the zstd library. Reloads the Ottla classes, and also the Ratis classes because Ratis
   * loads Ottla classes by name.
   */
  private static final class ZstdHidingClassLoader extends ClassLoader {
    ZstdHidingClassLoader() {
      super(CompactionWithoutCodecTest.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (name.startsWith("com.github.luben.zstd.")) {
        throw new ClassNotFoundException(name);
      }
      if (!name.startsWith("io.ottla.") && !name.startsWith("org.apache.ratis.")) {
        return super.loadClass(name, resolve);
      }
      synchronized (getClassLoadingLock(name)) {
        Class<?> loaded = findLoadedClass(name);
        return loaded == null ? define(name) : loaded;
      }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
      try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
        if (in == null) {
          throw new ClassNotFoundException(name);
        }
        byte[] bytes = in.readAllBytes();
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }

  private static DeploymentConfig config(Path data) {
    return TestDeployment.config(
        List.of(data),
        "127.0.0.1",
        8080,
        new SystemDisk(),
        InstantSource.system(),
        new BrokerSettings(
            TestReplicationSettings.create(),
            100,
            50,
            Duration.ofMillis(50),
            Duration.ofMillis(50),
            Duration.ofHours(1),
            Duration.ofHours(1)));
  }

  private static void createTopic(TestDeployment deployment, Compression codec) {
    new Topics(deployment.deployment())
        .create(
            new TopicRequest(
                Optional.empty(),
                codec.configName(),
                OptionalInt.of(GROUPS),
                config ->
                    config
                        .withSegmentBytes(1024)
                        .withCompression(codec)
                        .withCleanupPolicy(CleanupPolicy.COMPACT)));
  }

  private static void publish(TestDeployment deployment, String topic) {
    var produce = new ProduceEvents(deployment.deployment(), InstantSource.system());
    for (int i = 0; i < 120; i++) {
      var event =
          new Event(
              null,
              ByteBuffer.wrap(("key-" + i % 12).getBytes(UTF_8)),
              ByteBuffer.wrap(
                  "x".repeat(2 * RecordBatchBuilder.COMPRESSION_THRESHOLD_BYTES).getBytes(UTF_8)),
              List.of(),
              Event.NO_TIMESTAMP);
      value(
          produce.produce(
              new ProduceRequest(
                  Optional.empty(),
                  topic,
                  List.of(event),
                  HangTimeout.DURATION,
                  Optional.empty())));
    }
  }
}
