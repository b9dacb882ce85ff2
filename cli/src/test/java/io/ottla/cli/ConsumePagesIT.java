package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import io.ottla.client.Header;
import io.ottla.client.ServerAddress;
import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.ReadRequest;
import io.ottla.client.consumer.TopicPage;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests binary pages and fetching ahead with {@code consume}, the Java client and a real server.
 */
@Tag("merge")
class ConsumePagesIT {
  @RegisterExtension static final SharedServer server = new SharedServer();

  private final String url = server.process().url().toString();
  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell().withEnv("OTTLA_URL", url);
  }

  @Test
  void binaryPagesHaveTheSameContentAsJson(@TempDir Path directory) throws IOException {
    run("topic create formats --partitions 2");
    Path schema = Files.writeString(directory.resolve("text.avsc"), "\"string\"");
    int id =
        Integer.parseInt(
            run("schema register formats-text " + schema + " --json")
                .replaceAll("(?s).*\"id\":(\\d+).*", "$1"));
    byte[] encoded =
        ByteBuffer.allocate(7).put((byte) 0).putInt(id).put(new byte[] {2, 'a'}).array();
    byte[] undecodable = ByteBuffer.allocate(6).put((byte) 0).putInt(id).put((byte) 8).array();
    byte[] binary = {-1, 0};
    publish(
        List.of(
            ProducerRecord.ofJson("formats", "é", "{ \"a\":\n1.0 }")
                .withHeader(Header.of("é", "x")),
            ProducerRecord.of("formats", binary, binary)
                .withHeader(new Header("a", binary))
                .withHeader(new Header("a", null)),
            ProducerRecord.of("formats", new byte[0], null),
            ProducerRecord.of("formats", null, new byte[0]),
            ProducerRecord.of("formats", encoded, encoded),
            ProducerRecord.of("formats", null, undecodable)));
    var request = new ReadRequest(null, "formats", 100, 100_000, Duration.ZERO);

    try (var reader = new OttlaReader(ServerAddress.of(url))) {
      for (ReadRequest read : List.of(request, request.withRaw(true), request.withKey("é"))) {
        TopicPage page = reader.readTopic(read, "earliest", null);
        TopicPage json = reader.readTopic(read.withJson(true), "earliest", null);

        assertThat(page).isEqualTo(json);
        assertThat(page.records()).isNotEmpty().allMatch(record -> record.json() == null);
        assertThat(cursors(page)).isEqualTo(cursors(json));
      }
      assertThat(reader.read(request, 0, 0)).isEqualTo(reader.read(request.withJson(true), 0, 0));
      assertThat(reader.readTopic(request, "earliest", null).records())
          .anyMatch(record -> record.schemaId() != null && record.keySchemaId() != null)
          .anyMatch(record -> record.decodeError() != null);
    }
  }

  private static List<String> cursors(TopicPage page) {
    return page.records().stream().map(ConsumerRecord::cursor).toList();
  }

  @Test
  void pageThatLongCursorsEndEarlyContinuesAtItsLastEvent() {
    run("topic create wide --partitions 24");
    publish(
        IntStream.range(0, 24)
            .mapToObj(n -> ProducerRecord.ofJson("wide", null, "1").withPartition(n))
            .toList());
    var request = new ReadRequest(null, "wide", 100, 1000, Duration.ZERO);

    try (var reader = new OttlaReader(ServerAddress.of(url))) {
      TopicPage page = reader.readTopic(request, "earliest", null);

      assertThat(page.records()).as("fewer than fit without cursors").hasSizeBetween(1, 14);
      assertThat(page).isEqualTo(reader.readTopic(request.withJson(true), "earliest", null));
      assertThat(page.cursor()).isEqualTo(page.records().getLast().cursor());
    }
  }

  @Test
  void membersThatStopWithinAPageSkipAndRepeatNothing() {
    run("topic create paged --partitions 2");
    String value = '"' + "x".repeat(100_000) + '"';
    publish(
        IntStream.range(0, 60)
            .mapToObj(n -> ProducerRecord.ofJson("paged", "" + n, value).withPartition(n % 2))
            .toList());
    List<String> all = IntStream.range(0, 60).mapToObj(Integer::toString).toList();
    List<String> keys = new ArrayList<>();

    var config = ConsumerConfig.builder(url).group("paged").maxPollRecords(4);
    try (var consumer = new OttlaConsumer(config.build())) {
      consumer.subscribe("paged");
      for (int i = 0; i < 4; i++) {
        consumer.poll(HangTimeout.DURATION).forEach(record -> keys.add(record.keyText()));
      }
      consumer.commitSync();
    }
    keys.addAll(run("consume paged -f %k\\n --group paged -c 13").lines().toList());
    keys.addAll(run("consume paged -f %k\\n --group paged").lines().toList());

    assertThat(keys).containsExactlyInAnyOrderElementsOf(all);
    assertThat(run("consume paged -f %k\\n").lines()).containsExactlyInAnyOrderElementsOf(all);
  }

  private void publish(List<ProducerRecord> records) {
    try (var producer = new OttlaProducer(ProducerConfig.builder(url).build())) {
      records.stream().map(producer::send).toList().forEach(sent -> sent.join());
    }
  }

  private String run(String command) {
    Result result = shell.run(command.split(" "));
    assertThat(result.exitCode()).as("%s: %s", command, result).isZero();
    return result.out();
  }
}
