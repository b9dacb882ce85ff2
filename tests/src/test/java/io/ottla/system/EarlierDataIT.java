package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Api;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** A data directory that an earlier build has written: three brokers, a topic and a group. */
class EarlierDataIT {
  private static final String DATA = "/data-of-2026-12-21.zip";

  @TempDir private Path directory;
  @AutoClose private ServerProcess server;

  @Test
  void itServesAsBefore() throws IOException, InterruptedException {
    TestServer fixture = new TestServer(directory);
    unpackInto(fixture.dataDirectory());

    server = fixture.start();
    try (Api api = new Api(server.url())) {
      TestServer.awaitReady(server, api);

      assertThat(numbers(api, 0)).containsExactly(2, 4);
      assertThat(numbers(api, 1)).containsExactly(1, 3, 5);
      JsonNode group = api.get("/group/billing").expect(200).path("partitions");
      assertThat(group.findValuesAsString("committed")).containsExactly("2", "0");
      assertThat(api.post("/events", event(5)).expect(201).path("offset").asLong())
          .as("a request that is repeated after the upgrade")
          .isEqualTo(2);
      assertThat(api.post("/events", event(7)).expect(201).path("offset").asLong()).isEqualTo(3);
    }
  }

  private static List<Integer> numbers(Api api, int partition)
      throws IOException, InterruptedException {
    return api
        .get("/events?topic=orders&offset=0&partition=" + partition)
        .expect(200)
        .path("events")
        .findValues("number")
        .stream()
        .map(JsonNode::asInt)
        .toList();
  }

  /** The request that the earlier build had under that number, or one that it never had. */
  private static ObjectNode event(int number) {
    ObjectNode event =
        Api.object()
            .put("topic", "orders")
            .put("partition", 1)
            .put("key", "k" + number)
            .put("producer_id", 1)
            .put("sequence", number);
    event.putObject("value").put("number", number);
    event.putObject("headers").put("h", Integer.toString(number));
    return event;
  }

  private static void unpackInto(Path data) throws IOException {
    try (InputStream packed = EarlierDataIT.class.getResourceAsStream(DATA);
        ZipInputStream entries = new ZipInputStream(packed)) {
      ZipEntry entry = entries.getNextEntry();
      while (entry != null) {
        Path path = data.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectories(path);
        } else {
          Files.createDirectories(path.getParent());
          Files.copy(entries, path);
        }
        entry = entries.getNextEntry();
      }
    }
  }
}
