package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads and changes a range of events that ends behind an open Kafka transaction. */
@Tag("merge")
class OpenTransactionRangesTest {
  @Test
  void neitherAReadNorTheCountOfJobsLooksComplete(@TempDir Path directory) throws Exception {
    try (var server = InProcessServer.start(directory)) {
      server.post("/cluster", "{'name':'c','num_brokers':1}").expect(201);
      server.post("/topic", "{'name':'t','partitions':1}").expect(201);
      server.post("/queue", "{'name':'q','topics':['t']}").expect(201);
      try (var producer = server.producer(Map.of("transactional.id", "p"))) {
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("t", "k", "1")).get();
        server.post("/events", "{'topic':'t','key':'k','value':2}").expect(201);

        for (String source : List.of("partition=0", "partition=all", "key=k")) {
          var page = server.api().get("/events?topic=t&until=latest&" + source).expect(200);
          assertThat(page.required("events")).as(source).isEmpty();
          assertThat(page.path("scan_limit_reached").asBoolean(false)).as(source).isTrue();
        }
        var filter = Api.object().put("filter", "value == 1");
        assertThat(server.api().patch("/queue/q", filter).expect(409).toString())
            .contains("not all of them could be checked");
      }
    }
  }
}
