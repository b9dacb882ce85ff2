package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.node.membership.Build;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the key index across restarts, on a full disk and on several nodes. */
@Tag("merge")
class KeyIndexTest {
  @TempDir private Path directory;

  @Test
  void existingFilesAreUsedAfterARestartButNoneIsWrittenBelowTheReserve() throws IOException {
    try (var server = EmbeddedDeployment.open(directory)) {
      server.api().post("/cluster", "{\"name\":\"c\",\"num_brokers\":1}").ok(201);
      create(server.api(), "read").awaitIndexed(300);
      create(server.api(), "unread");
    }

    var reserve = new DiskReserve(OptionalLong.of(Long.MAX_VALUE / 2));
    try (var server = EmbeddedDeployment.open(directory, reserve)) {
      var read = new KeyedTopic(server.api(), "read");
      var unread = new KeyedTopic(server.api(), "unread");
      await().until(() -> read.get("partition=0").status() == 200);

      long skipped = read.skippedBy(() -> assertThat(read.values("key=k7")).containsExactly(7));
      assertThat(unread.values("key=k7")).containsExactly(7);
      await()
          .until(() ->
              MetricsPage.read(server.api()).value("ottla_key_index_pending_partitions") == 0);

      assertThat(skipped).isEqualTo(299);
      assertThat(KeyedTopic.indexFiles(directory, unread.id())).isEmpty();
    }
  }

  @Test
  void eachNodeThatServesReadsByKeyHasAnIndexEvenWithoutAReplica() throws Exception {
    try (var nodes = EmbeddedNodes.bootstrapWithStableLeaders(directory, Build.CURRENT)) {
      nodes.createCluster("c");
      String id = create(nodes.api(1), "t").id();
      int withoutReplica = nodes.addNode(directory);

      for (int node : new int[] {2, withoutReplica}) {
        var topic = new KeyedTopic(nodes.api(node), "t");
        await().until(() -> topic.get("partition=0").status() == 200);
        topic.awaitIndexed(300);

        assertThat(topic.values("key=k7")).containsExactly(7);
        assertThat(topic.values("key=k7&order=newest")).containsExactly(7);
        assertThat(KeyedTopic.indexFiles(directory.resolve("node-" + node), id)).isNotEmpty();
      }
      assertThat(KeyedTopic.indexFiles(directory.resolve("node-1"), id)).isEmpty();
    }
  }

  private static KeyedTopic create(Api api, String name) {
    KeyedTopic topic = KeyedTopic.create(api, name, "'partitions':1");
    topic.publish(0, 300, i -> "'key':'k" + i + "'");
    return topic;
  }
}
