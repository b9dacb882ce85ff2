package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/**
 * What the golden data of every release contains, and how a client sees it. None of it expires.
 * Stateless.
 */
final class GoldenContents {
  private static final String LIMITS =
      "'rate_limit':{'jobs':100,'per_ms':1000},'max_in_flight':5,'priorities':{'urgent':1},"
          + "'fair':true,'max_per_key':1,'lease_ms':3600000";

  private GoldenContents() {}

  static void create(Api api) throws Exception {
    api.post(
            "/registry/main/subjects/orders-value/versions",
            Api.object()
                .put("schemaType", "JSON")
                .put("schema", "{\"type\":\"object\",\"required\":[\"n\"]}"))
        .expect(200);
    post(
            api,
            "/topic",
            "{'name':'orders','partitions':1,'retention_ms':-1,'schema_validation':'plain'}")
        .expect(201);
    post(api, "/queue", "{'name':'mails','topics':['orders'],'max_deliveries':7}").expect(201);
    for (int n = 0; n < 4; n++) {
      post(
              api,
              "/events",
              "{'topic':'orders','key':'k%s','value':{'n':%1$s},'headers':{'h':'v%1$s'}}"
                  .formatted(n))
          .expect(201);
    }
    post(api, "/events", "{'topic':'orders','id':'e4','value':{'n':4},'delay_ms':3600000}")
        .expect(201);
    post(api, "/queue/mails/cancel", "{'id':'e4'}").expect(200);
    post(api, "/topic", "{'name':'later','partitions':1,'retention_ms':-1}").expect(201);
    post(api, "/queue", "{'name':'later','topics':['later']}").expect(201);
    post(api, "/events", "{'topic':'later','value':1,'delay_ms':2592000000}").expect(201);
    post(
            api,
            "/offset",
            "{'group':'billing','topic':'orders','offsets':[{'topic':'orders','partition':0,'offset':2}]}")
        .expect(200);
    for (String outcome : List.of("accept", "reject")) {
      JsonNode taken =
          post(api, "/queue/mails/take", "{'max_events':1,'wait_ms':50000}").expect(200);
      post(api, "/queue/mails/ack", "{'%s':%s}".formatted(outcome, taken.required("lease")))
          .expect(200);
    }
    post(
            api,
            "/schedule",
            "{'name':'nightly','cron':'30 2 29 2"
                + " *','time_zone':'Europe/Berlin','topic':'orders','value':{'n':5}}")
        .expect(201);
    api.patch("/schedule/nightly", parse("{'paused':true}")).expect(200);
  }

  /** Adds what needs feature level 2: limits, priorities, fair turns and a hold that has ended. */
  static void createOfLevelTwo(Api api) throws Exception {
    for (String topic : List.of("bulk", "urgent")) {
      post(api, "/topic", "{'name':'%s','partitions':1,'retention_ms':-1}".formatted(topic))
          .expect(201);
    }
    post(api, "/queue", "{'name':'limited','topics':['bulk','urgent']," + LIMITS + "}").expect(201);
    post(api, "/queue/limited/ack", "{'hold_ms':1}").expect(200);
    String flood = "{'key':'big','value':'bulk'},".repeat(2000);
    post(api, "/events?topic=bulk", "[" + flood + "{'key':'small','value':'small'}]").expect(201);
    post(api, "/events?topic=urgent", "{'value':'urgent'}").expect(201);
  }

  /** Changes the contents, so it can be called only once. */
  static void verifyOfLevelTwo(Api api) throws Exception {
    assertHas(api.get("/queue/limited"), "{" + LIMITS + "}");
    await().untilAsserted(() -> assertHas(api.get("/queue/limited"), "{'unscanned':0}"));

    List<String> values = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      JsonNode taken = post(api, "/queue/limited/take", "{'wait_ms':50000}").expect(200);
      values.addAll(taken.findValuesAsString("value"));
    }
    assertThat(values).containsExactlyInAnyOrder("urgent", "bulk", "small");
    assertHas(api.get("/queue/limited"), "{'in_flight':3,'blocked':1999}");
  }

  /** Changes the contents, so it can be called only once. */
  static void verify(Api api) throws Exception {
    assertHas(api.get("/topic/orders"), "{'partitions':1,'retention_ms':-1}");
    assertHas(
        api.get("/events?topic=orders&partition=0&offset=0"),
        """
        {'events':[
          {'offset':0,'key':'k0','value':{'n':0},'headers':{'h':'v0'}},
          {'offset':1,'key':'k1','value':{'n':1},'headers':{'h':'v1'}},
          {'offset':2,'key':'k2','value':{'n':2},'headers':{'h':'v2'}},
          {'offset':3,'key':'k3','value':{'n':3},'headers':{'h':'v3'}},
          {'offset':4,'value':{'n':4},'headers':{'ottla-id':'e4'}}]}\
        """);
    assertHas(
        api.get("/events?topic=tiered&partition=0&offset=0&max_events=1"),
        "{'events':[{'offset':0,'key':'k'}]}");
    assertHas(
        api.get("/offset?group=billing"), "{'partitions':[{'topic':'orders','committed':2}]}");
    assertHas(
        api.get("/queue/mails"),
        "{'max_deliveries':7,'accepted':1,'dead':1,'ready':2,'cancelled':1,'in_flight':0}");
    assertHas(api.get("/queue/mails/jobs?state=dead"), "{'events':[{'offset':1}]}");
    verifyDelayedJob(api);
    assertHas(
        api.get("/schedule/nightly"),
        "{'cron':'30 2 29 2"
            + " *','time_zone':'Europe/Berlin','topic':'orders','value':{'n':5},'paused':true}");
    assertHas(api.get("/registry/main/subjects/orders-value/versions/1"), "{'schemaType':'JSON'}");

    assertHas(
        post(api, "/queue/mails/take", "{'max_events':9,'wait_ms':50000}"),
        "{'events':[{'offset':2},{'offset':3}]}");
    post(api, "/events", "{'topic':'orders','value':{'without':'n'}}").expect(422);
    assertThat(
            post(api, "/events", "{'topic':'orders','value':{'n':5}}")
                .expect(201)
                .findValuesAsString("offset"))
        .containsExactly("5");
  }

  /** A delay has at most 30 days, so the job is due in all but the newest golden data. */
  private static void verifyDelayedJob(Api api) throws Exception {
    JsonNode event = api.get("/events?topic=later&partition=0&offset=0").expect(200);
    long dueMs = Long.parseLong(event.findPath("ottla-due").asString());
    assertHas(
        dueMs > System.currentTimeMillis() + 30_000
            ? api.get("/queue/later/jobs?state=scheduled")
            : post(api, "/queue/later/take", "{'wait_ms':50000}"),
        "{'events':[{'value':1}]}");
  }

  private static void assertHas(Api.Reply reply, String fields) throws IOException {
    JsonNode body = reply.expect(200);
    assertThat(has(body, parse(fields))).as("%s has %s", body, fields).isTrue();
  }

  /** Ignores other fields, which a later version may add. */
  private static boolean has(JsonNode actual, JsonNode expected) {
    if (expected.isArray()) {
      return actual.size() == expected.size()
          && IntStream.range(0, actual.size()).allMatch(i -> has(actual.path(i), expected.get(i)));
    }
    return expected.isObject()
        ? expected.propertyStream().allMatch(e -> has(actual.path(e.getKey()), e.getValue()))
        : actual.equals(expected);
  }

  private static Api.Reply post(Api api, String path, String json) throws Exception {
    return api.post(path, parse(json));
  }

  private static JsonNode parse(String json) {
    return Api.parse(json.replace('\'', '"'));
  }
}
