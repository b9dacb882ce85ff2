package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests Kafka's topic settings over HTTP. */
class TopicSettingsTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  @BeforeAll
  static void createCluster() {
    send("POST", "/cluster", "{'name':'c1','num_brokers':1,'partitions':1}", 201);
  }

  private static JsonNode send(String method, String path, String body, int status) {
    return server.api().send(method, path, body.replace('\'', '"')).ok(status);
  }

  @Test
  void fieldAndConfigAreOneSetting() {
    JsonNode created =
        send(
            "POST",
            "/topic",
            "{'name':'t','replication_factor':1,'configs':{'retention.ms':7200000,'segment.ms':'9'}}",
            201);
    assertThat(created.required("retention_ms").asLong()).isEqualTo(7_200_000);
    assertThat(created.required("replication_factor").asInt()).isEqualTo(1);

    assertThat(alter("{'retention_hours':2}"))
        .isEqualTo("{'retention.ms':'7200000','segment.ms':'9'}");
    assertThat(alter("{'retention_hours':3}"))
        .isEqualTo("{'retention.ms':'10800000','segment.ms':'9'}");
    assertThat(alter("{'retention_hours':168}")).isEqualTo("{'segment.ms':'9'}");
    assertThat(alter("{'retention_hours':3}")).contains("retention.ms");
    assertThat(alter("{'configs':{'segment.ms':null,'preallocate':true}}"))
        .isEqualTo("{'preallocate':'true','retention.ms':'10800000'}");
    JsonNode reset = send("PATCH", "/topic/t", "{'configs':{'retention.ms':null}}", 200);
    assertThat(reset.required("retention_ms").asLong()).isEqualTo(604_800_000);
  }

  @Test
  void fieldCanChangeWhileTheDescribedConfigsAreSentBack() {
    String configs =
        send("POST", "/topic", "{'name':'r','segment_bytes':2048}", 201)
            .required("configs")
            .toString();

    JsonNode altered =
        send("PATCH", "/topic/r", "{'segment_bytes':4096,'configs':" + configs + "}", 200);

    assertThat(configs).contains("segment.bytes");
    assertThat(altered.required("segment_bytes").asInt()).isEqualTo(4096);
  }

  private static String alter(String body) {
    return send("PATCH", "/topic/t", body, 200).required("configs").toString().replace('"', '\'');
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'configs':{'segment.ms':0} | at least 1
          'configs':{'colour':null} | not a known
          'configs':{'segment.ms':[1]} | only strings
          'configs':'segment.ms=1' | an object
          'configs':{'min.compaction.lag.ms':2,'max.compaction.lag.ms':1} | above max.compaction.lag.ms
          'configs':{'retention.ms':5},'retention_ms':6 | contradicts
          'replication_factor':2 | at most 1
          """)
  void invalidSettingCreatesNoTopic(String fields, String reason) {
    JsonNode problem = send("POST", "/topic", "{'name':'bad'," + fields + "}", 400);

    assertThat(problem.required("detail").asString()).contains(reason);
    server.api().get("/topic/bad").ok(404);
  }

  @Test
  void limitsApplyToEvents() {
    send(
        "POST",
        "/topic",
        "{'name':'l','configs':{'message.timestamp.before.max.ms':0,'max.decompressed.message.bytes':3}}",
        201);

    send("POST", "/events", "{'topic':'l','value':123}", 201);
    send("POST", "/events", "{'topic':'l','value':1234}", 413);
    JsonNode problem = send("POST", "/events", "{'topic':'l','value':1,'timestamp':5}", 400);
    assertThat(problem.required("detail").asString()).contains("timestamp 5");
  }
}
