package io.ottla.http.api;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests requests in which a client sends its unset fields as empty lists. */
class UnsetFieldsTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  @BeforeAll
  static void createTopics() {
    post("/cluster", "{'name':'c1','num_brokers':1,'partitions':1}").ok(201);
    post("/topic", "{'name':'out'}").ok(201);
    post("/topic", "{'name':'in'}").ok(201);
    post("/events", "{'topic':'in','value':1}").ok(201);
  }

  @Test
  void emptyOffsetsConflictWithACursorButNotWithAPosition() {
    JsonNode poll = api.get("/events?topic=in&auto_commit=false").ok(200);

    // Here it could also mean that no part of the response has been processed.
    post("/offset", "{" + consumerAndCursor(poll) + ",'offsets':[]}").invalid("offsets");
    post("/consumer/" + poll.get("consumer_id") + "/seek", "{'to':'latest','offsets':[]}").ok(200);
    post("/offset", "{'group':'idle','topic':'in','to':'latest','offsets':[]}").ok(200);
  }

  @Test
  void transactionIgnoresEmptyOffsetsAndLeases() {
    String events = "'events':[{'topic':'out','value':1}],'offsets':[]";
    JsonNode poll = api.get("/events?topic=in&auto_commit=false").ok(200);
    post("/queue", "{'name':'q','topics':['in']}").ok(201);
    JsonNode lease = post("/queue/q/take", "{'wait_ms':60000}").ok(200).get("lease");

    post("/transaction", "{" + events + ",'accept':[]}").ok(201);
    post("/transaction", "{" + events + ",'accept':[]," + consumerAndCursor(poll) + "}").ok(201);
    post("/transaction", "{" + events + ",'queue':'q','accept':[" + lease + "]}").ok(201);
  }

  private static String consumerAndCursor(JsonNode poll) {
    return "'consumer_id':" + poll.get("consumer_id") + ",'cursor':" + poll.get("cursor");
  }

  private static Api.Response post(String path, String body) {
    return api.post(path, body.replace('\'', '"'));
  }
}
