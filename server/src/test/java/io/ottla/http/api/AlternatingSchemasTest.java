package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.TestSchemas;
import io.ottla.content.schema.WireFormat;
import io.ottla.http.codec.Paging;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.produce.SchemaBudget;
import io.ottla.service.queue.QueuePosition;
import io.ottla.storage.record.BatchValidationResult;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Counts the parses for events that alternate between more schemas than the cache holds. */
@Tag("soak")
@Isolated("The cache and its counter belong to the process")
class AlternatingSchemasTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  /** Each weighs 2 MB. */
  private static final int SCHEMAS = 16;

  private static final int EVENTS = 20 * SCHEMAS;

  /** An upload can have several chunks, and a garbage collection can drop an uncached schema. */
  private static final long MAX_PARSES = 4 * SCHEMAS;

  private static final List<Integer> IDS = new ArrayList<>();

  @BeforeAll
  static void registerSchemas() {
    post("/cluster", "json", "{'name':'c1','num_brokers':1}").ok(201);
    register("large", "{'description':'%s'}".formatted("x".repeat(250_000)), "");
    String references =
        "{'name':'a','subject':'large','version':1},{'name':'b','subject':'large','version':1}";
    for (int i = 0; i < SCHEMAS; i++) {
      IDS.add(register("t-value", "{'maximum':%s}".formatted(i + 1), references));
    }
    post("/topic", "json", "{'name':'t','partitions':1,'schema_validation':'framed'}").ok(201);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          /events?topic=t | json | {'events':[%s]} | {'schema_id':ID,'value':1}
          /events?topic=t | json | [%s] | {'value_base64':'BYTES'}
          /events?topic=t | x-ndjson | %s | {'schema_id':ID,'value':1}
          /transaction | json | {'events':[%s]} | {'topic':'t','schema_id':ID,'value':1}
          /events?topic=t | cloudevents-batch+json | [%s] | {'specversion':'1.0','id':'INDEX','source':'s','type':'t','data_base64':'BYTES'}
          """)
  void httpRequestDoesNotParseASchemaPerEvent(String path, String type, String body, String event) {
    String events =
        IntStream.range(0, EVENTS)
            .mapToObj(i ->
                event
                    .replace("INDEX", Integer.toString(i))
                    .replace("ID", IDS.get(i % SCHEMAS).toString())
                    .replace("BYTES", Base64.getEncoder().encodeToString(value(i))))
            .collect(joining(type.equals("x-ndjson") ? "\n" : ","));
    long before = TestSchemas.parseCount();

    Api.Response response = post(path, type, body.formatted(events));

    assertThat(response.status()).as("%s", response).isIn(200, 201);
    assertThat(TestSchemas.parseCount() - before).isBetween(1L, MAX_PARSES);
  }

  @Test
  void kafkaBatchDoesNotParseASchemaPerRecord() {
    var cluster = DEPLOYMENT.deployment().onlineClusters().getFirst();
    var topic = cluster.view().topic("t").orElseThrow();
    var batch = new RecordBatchBuilder(Compression.GZIP);
    for (int i = 0; i < EVENTS; i++) {
      batch.append(DEPLOYMENT.clusterTimeMs(), null, ByteBuffer.wrap(value(i)), List.of());
    }
    long before = TestSchemas.parseCount();

    BatchValidationResult result =
        DEPLOYMENT
            .services()
            .appendBatches(Permissions.ALL)
            .validate(cluster, topic, batch.build(), true, new SchemaBudget());

    assertThat(result).isInstanceOf(BatchValidationResult.Valid.class);
    assertThat(TestSchemas.parseCount() - before).isBetween(1L, MAX_PARSES);
  }

  @Test
  void jobListingEndsItsPageInsteadOfParsingASchemaPerSkippedEvent() {
    post("/topic", "json", "{'name':'jobs','partitions':1}").ok(201);
    // The scan stops within these matches, so the later events remain unscanned.
    post("/events?topic=jobs&lines=value", "x-ndjson", "0\n".repeat(20_000)).ok(201);
    publishAlternating("jobs");
    post("/queue", "json", "{'name':'q','topics':['jobs'],'from':'earliest','filter':'value==0'}")
        .ok(201);
    long before = TestSchemas.parseCount();

    String cursor = new Paging("jobs").of("q").cursorOf(new QueuePosition("jobs", 0, 20_000).key());
    JsonNode page = DEPLOYMENT.api().get("/queue/q/jobs?state=unscanned&cursor=" + cursor).ok(200);

    assertThat(TestSchemas.parseCount() - before).isBetween(1L, MAX_PARSES);
    assertThat(page.get("events")).isEmpty();
    assertThat(page.get("next_cursor").stringValue()).isNotNull().isNotEqualTo(cursor);
  }

  @Test
  void resendWithAFilterOnTheKeyParsesNoSchema() {
    post("/topic", "json", "{'name':'sent','partitions':1}").ok(201);
    publishAlternating("sent");
    post(
            "/webhook",
            "json",
            "{'name':'w','topics':['sent'],'url':'http://127.0.0.1:1','filter':'key==\\'a\\''}")
        .ok(201);
    long before = TestSchemas.parseCount();

    post("/webhook/w/resend", "json", "{'since':0}").ok(200);

    assertThat(TestSchemas.parseCount()).isEqualTo(before);
  }

  private static void publishAlternating(String topic) {
    String lines =
        IntStream.range(0, EVENTS)
            .mapToObj(i -> Base64.getEncoder().encodeToString(value(i)))
            .map("{'value_base64':'%s'}"::formatted)
            .collect(joining("\n"));
    post("/events?topic=" + topic, "x-ndjson", lines).ok(201);
  }

  private static byte[] value(int index) {
    return WireFormat.frame(IDS.get(index % SCHEMAS), new byte[] {'1'});
  }

  private static int register(String subject, String schema, String references) {
    String body =
        "{'schemaType':'JSON','schema':'%s','references':[%s]}"
            .formatted(schema.replace("'", "\\'"), references);
    return post("/registry/c1/subjects/" + subject + "/versions", "json", body)
        .ok(200)
        .get("id")
        .asInt();
  }

  private static Api.Response post(String path, String type, String body) {
    return DEPLOYMENT
        .api()
        .post(path, body.replace('\'', '"').getBytes(UTF_8), "Content-Type", "application/" + type);
  }
}
