package io.ottla.compatibility.ecosystem;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests Debezium's PostgreSQL connector in a distributed Kafka Connect worker. */
@ExtendWith(Deployment.Resolver.class)
class DebeziumIT {
  private static final String CHANGES = "inventory.public.customers";
  private static final String HEARTBEATS = "__debezium-heartbeat.inventory";

  /** The values of {@code connect-distributed.properties} in a Kafka release. */
  private static final String WORKER_SETTINGS =
      """
      group.id=connect-cluster
      key.converter=org.apache.kafka.connect.json.JsonConverter
      value.converter=org.apache.kafka.connect.json.JsonConverter
      offset.storage.topic=connect-offsets
      offset.storage.replication.factor=1
      config.storage.topic=connect-configs
      config.storage.replication.factor=1
      status.storage.topic=connect-status
      status.storage.replication.factor=1
      offset.flush.interval.ms=10000
      """;

  @TempDir private Path database;

  @Test
  void capturesSnapshotAndLaterChangesWithHeartbeats(Deployment deployment) throws Exception {
    Endpoint ottla = deployment.endpoint();
    URI url = URI.create("http://127.0.0.1:" + FreePorts.find(1).getFirst());
    try (Postgres postgres = Postgres.start(database, deployment.newDirectory("postgres"));
        Program worker = startWorker(deployment, deployment.newDirectory("debezium"), url);
        Api connect = new Api(url, Program.TIMEOUT)) {
      postgres.execute(
          """
          CREATE TABLE customers (id integer PRIMARY KEY, name text);
          INSERT INTO customers VALUES (1, 'Ada'), (2, 'Bob');
          """);
      worker.await(() -> connect.get("/health").expect(200));

      connect.post("/connectors", connector(postgres)).expect(201);
      worker.await(() -> assertThat(changes(ottla)).containsExactly("1 r Ada", "2 r Bob"));
      worker.await(() -> assertThat(ottla.values(HEARTBEATS)).isNotEmpty());
      int heartbeats = ottla.values(HEARTBEATS).size();
      postgres.execute(
          """
          UPDATE customers SET name = 'Ann' WHERE id = 1;
          DELETE FROM customers WHERE id = 2;
          INSERT INTO customers VALUES (3, 'Cem');
          """);

      List<String> expected =
          List.of("1 r Ada", "1 u Ann", "2 r Bob", "2 d", "2 tombstone", "3 c Cem");
      worker.await(() -> assertThat(changes(ottla)).isEqualTo(expected));
      worker.await(() -> assertThat(ottla.values(HEARTBEATS)).hasSizeGreaterThan(heartbeats));
      worker.await(() ->
          assertThat(ottla.values("debezium-offsets")).anyMatch(offset -> offset.contains("lsn")));
      JsonNode status = connect.get("/connectors/inventory/status").expect(200);
      assertThat(status.at("/tasks/0/state").asString()).as("%s", status).isEqualTo("RUNNING");
    }
  }

  @Test
  void rowsWithSchemasAreReadAndPublishedAsJson(Deployment deployment) throws Exception {
    URI url = URI.create("http://127.0.0.1:" + FreePorts.find(1).getFirst());
    Path directory = deployment.newDirectory("debezium-schemas");
    Program.compile(directory, "connect", "ReplayConverter");
    Path services = Files.createDirectories(directory.resolve("META-INF/services"));
    Files.writeString(
        services.resolve("org.apache.kafka.connect.storage.Converter"), "ReplayConverter");
    HttpServer registry = startRegistryProxy(deployment.api());
    try (Postgres postgres = Postgres.start(database, deployment.newDirectory("postgres-schemas"));
        Program worker = startWorker(deployment, directory, url);
        Api connect = new Api(url, Program.TIMEOUT)) {
      postgres.execute(
          """
          CREATE TABLE items (order_id integer, line smallint, price numeric(10, 2), PRIMARY KEY (order_id, line));
          INSERT INTO items VALUES (7, 1, 12.50);
          """);
      worker.await(() -> connect.get("/health").expect(200));

      for (String format : List.of("avro", "protobuf")) {
        connect.post("/connectors", connector(postgres, format, registry)).expect(201);
        worker.await(() -> assertThat(rows(deployment.api(), format)).hasSize(1));
        deployment
            .api()
            .patch("/topic/" + itemsTopic(format), Api.object().put("schema_validation", "framed"))
            .expect(200);
      }
      postgres.execute("UPDATE items SET price = 12.51; INSERT INTO items VALUES (7, 2, 1);");

      for (String format : List.of("avro", "protobuf")) {
        worker.await(() -> assertThat(rows(deployment.api(), format)).hasSize(2));
        checkRows(deployment.api(), format);
      }
    } finally {
      registry.stop(0);
    }
  }

  private static void checkRows(Api api, String format) throws Exception {
    JsonNode first = rows(api, format).get(0);
    assertThat(first.get("key")).hasToString("{\"order_id\":7,\"line\":1}");
    JsonNode price = first.at("/value/after/price");
    if (format.equals("avro")) {
      assertThat(price.decimalValue()).isEqualByComparingTo("12.50");
    } else {
      assertThat(price).hasToString("{\"value\":\"BOI=\",\"precision\":4,\"scale\":2}");
    }

    api.post(
            "/events?topic=" + itemsTopic(format),
            first.deepCopy().asObject().retain("key", "value"))
        .expect(201);

    JsonNode copy = rows(api, format).get(2);
    for (String field : List.of("key", "key_schema_id", "value", "schema_id", "partition")) {
      assertThat(copy.required(field)).as(field).isEqualTo(first.get(field));
    }
  }

  /** The prefix is also the start of the schemas' namespace, where its hyphen is unusual. */
  private static String prefix(String format) {
    return "db-" + format;
  }

  private static String itemsTopic(String format) {
    return prefix(format) + ".public.items";
  }

  /** Returns the events of one row. */
  private static JsonNode rows(Api api, String format) throws Exception {
    return api.get("/events?partition=all&filter=key.line==1&topic=" + itemsTopic(format))
        .expect(200)
        .get("events");
  }

  /** Forwards registrations, so that the converter needs neither a token nor a certificate. */
  private static HttpServer startRegistryProxy(Api api) throws IOException {

    HttpServer proxy =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            0,
            "/",
            exchange -> {
              try (exchange) {
                String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
                Api.Reply response =
                    api.post("/registry/main" + exchange.getRequestURI(), Api.parse(body));
                exchange.sendResponseHeaders(response.status(), 0);
                exchange.getResponseBody().write(response.body().toString().getBytes(UTF_8));
              } catch (InterruptedException e) {
                throw new IOException(e);
              }
            });
    proxy.start();
    return proxy;
  }

  private static JsonNode connector(Postgres postgres, String format, HttpServer registry) {
    ObjectNode connector = connector(postgres).put("name", format);
    ObjectNode config =
        connector
            .withObject("config")
            .put("topic.prefix", prefix(format))
            .put("slot.name", format)
            .put("heartbeat.interval.ms", "0");
    for (String converter : List.of("key.converter", "value.converter")) {
      config
          .put(converter, "ReplayConverter")
          .put(converter + ".format", format)
          .put(converter + ".url", "http://127.0.0.1:" + registry.getAddress().getPort());
    }
    return connector;
  }

  /** Starts a worker whose group and internal topics are named after its directory. */
  private static Program startWorker(Deployment deployment, Path directory, URI url)
      throws IOException {
    Path plugins = Files.createDirectory(directory.resolve("plugins"));
    Files.createSymbolicLink(plugins.resolve("debezium"), Program.jars("debezium"));
    Files.write(
        directory.resolve("worker.properties"),
        List.of(
            WORKER_SETTINGS.replace("=connect-", "=" + directory.getFileName() + "-"),
            deployment.endpoint().clientSettings(""),
            deployment.endpoint().clientSettings("producer."),
            "listeners=" + url,
            "plugin.path=" + plugins,
            "plugin.discovery=service_load"));
    String mainClass = "org.apache.kafka.connect.cli.ConnectDistributed";
    return Program.start(
        directory, Program.java(directory, "connect", mainClass), "worker.properties");
  }

  private static ObjectNode connector(Postgres postgres) {
    var connector = Api.object().put("name", "inventory");
    connector
        .putObject("config")
        .put("connector.class", "io.debezium.connector.postgresql.PostgresConnector")
        .put("plugin.name", "pgoutput")
        .put("database.hostname", "127.0.0.1")
        .put("database.port", Integer.toString(postgres.port()))
        .put("database.user", "postgres")
        .put("database.dbname", "postgres")
        .put("topic.prefix", "inventory")
        .put("heartbeat.interval.ms", "1000");
    return connector;
  }

  /** Returns each change as its row id, operation and new name, ordered by row id and offset. */
  private static List<String> changes(Endpoint ottla) throws Exception {
    return ottla.read(CHANGES).stream()
        .sorted(Comparator.comparing(ConsumerRecord::key))
        .map(DebeziumIT::describe)
        .toList();
  }

  private static String describe(ConsumerRecord<String, String> record) {
    int id = Api.parse(record.key()).at("/payload/id").asInt();
    if (record.value() == null) {
      return id + " tombstone";
    }
    JsonNode change = Api.parse(record.value()).required("payload");
    String name = change.at("/after/name").asString("");
    return "%s %s %s".formatted(id, change.required("op").asString(), name).strip();
  }
}
