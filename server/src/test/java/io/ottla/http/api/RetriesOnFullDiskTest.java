package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.platform.disk.DiskSpace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests that a full disk does not hide what an earlier attempt stored. */
class RetriesOnFullDiskTest {
  private static final String PRODUCER = "producer_id=1&sequence=";
  private static final String TRANSACTION = "{'events':[{'topic':'t','value':1}]}";

  @TempDir Path directory;
  private Api api;

  @Test
  void retriesSucceedWhileNewEventsAreRejected() throws IOException {
    FaultInjectingDisk disk = new FaultInjectingDisk();
    disk.setSpace(_ -> new DiskSpace(900_000_000, 1_000_000_000));
    try (var deployment = EmbeddedDeployment.open(directory, disk)) {
      api = new Api(deployment::port);
      post("/cluster", "{'name':'c1','num_brokers':1}").ok(201);
      post("/topic", "{'name':'t','partitions':2}").ok(201);
      post("/producer", "{'name':'p'}").ok(201);
      publishInEveryWay(1).forEach(response -> response.ok(201));
      List<String> withInput = transactionsWithInput();
      withInput.forEach(path -> post(path, TRANSACTION).ok(201));

      disk.setSpace(_ -> new DiskSpace(90_000_000, 1_000_000_000));
      await().until(() -> post("/events?topic=t", "{'value':0}").status() == 507);

      publishInEveryWay(1).forEach(response -> response.ok(201));
      publishInEveryWay(2)
          .forEach(response ->
              assertThat(response.text()).contains("disk_full", "\"may_be_appended\":false"));
      assertThat(post(withInput.getFirst(), TRANSACTION).text())
          .contains("disk_full", "\"may_be_appended\":true");
      assertThat(post(withInput.getLast(), TRANSACTION).ok(201).has("repeated")).isTrue();
      for (String path : withInput) {
        assertThat(post(path, TRANSACTION.replace('1', '2')).text())
            .contains("\"may_be_appended\":false");
      }
      JsonNode mixed =
          post("/events?topic=t", "{'events':[{'id':'1','key':'k'},{'id':'2','key':'k'}]}")
              .problem(507, "disk_full");
      assertThat(mixed.at("/events/0/repeated").asBoolean()).isTrue();
      assertThat(mixed.at("/events/1/error/code").asString()).isEqualTo("disk_full");
    }
  }

  /** Returns the paths of transactions that commit a cursor and a lease. */
  private List<String> transactionsWithInput() {
    JsonNode poll = api.get("/events?topic=t&from=earliest&auto_commit=false").ok(200);
    post("/queue", "{'name':'q','topics':['t'],'from':'earliest'}").ok(201);
    JsonNode job = post("/queue/q/take", "{'wait_ms':50000}").ok(200);
    return List.of(
        "/transaction?consumer_id=%s&cursor=%s"
            .formatted(poll.get("consumer_id"), poll.get("cursor").asString()),
        "/transaction?queue=q&accept=" + job.get("lease").asString());
  }

  private List<Api.Response> publishInEveryWay(int number) {
    return List.of(
        post("/events?topic=t", "{'id':'" + number + "','key':'k'}"),
        post("/events?topic=t&" + PRODUCER + number, "{'events':[{'value':1},{'value':2}]}"),
        post("/events?topic=t&items=value&" + PRODUCER + (10 + number), "[1,2,3]"),
        post("/events?topic=t&items=value", "[1,2,3]", "Idempotency-Key", "upload-" + number),
        post("/transaction?" + PRODUCER + number, TRANSACTION),
        post("/transaction", TRANSACTION, "Idempotency-Key", "transaction-" + number));
  }

  private Api.Response post(String path, String body, String... headers) {
    return api.post(path, body.replace('\'', '"').getBytes(UTF_8), headers);
  }
}
