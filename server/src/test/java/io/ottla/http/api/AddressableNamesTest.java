package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Queue;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the names that a path cannot hold, or that look like others. For the JSON literals, see
 * {@link QueueFixture}.
 */
class AddressableNamesTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @ParameterizedTest
  @ValueSource(strings = {".", "..", "a/../b", " a", "a ", "a\u00a0"})
  void noNewResourceGetsSuchAName(String name) {
    String named = "{'name':'" + name + "',";
    queue.send("POST", "/queue", named + "'topics':['$']}").invalid("name");
    queue
        .send("POST", "/webhook", named + "'topics':['$'],'url':'" + deployment.url() + "'}")
        .invalid("name");
    queue.send("POST", "/schedule", named + "'topic':'$','cron':'@daily'}").invalid("name");
    queue
        .send(
            "POST",
            "/incoming-webhook",
            named + "'topic':'$','verification':'github','secret':'0123456789abcdef'}")
        .invalid("name");
    queue.send("POST", "/topic", named + "'partitions':1}").invalid("name");
    queue.send("POST", "/cluster", named + "'num_brokers':1}").invalid("name");
    queue.send("POST", "/consumer", "{'group':'" + name + "','topics':['$']}").invalid("group");
    queue
        .send("POST", "/offset", "{'group':'" + name + "','topic':'$','to':'latest'}")
        .invalid("group");
    String subject =
        "/registry/main/subjects/-/versions?path_name="
            + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    assertThat(queue.send("POST", subject, "{'schemaType':'JSON','schema':'{}'}").text())
        .contains("subject must");
  }

  @ParameterizedTest
  @CsvSource({"..,/queue/-?path_name=..", "'a ',/queue/a%20"})
  void storedQueueStaysReachable(String name, String target) {
    Queue stored =
        deployment
            .services()
            .queues(Permissions.ALL, Action.OPERATE)
            .newQueue(name, Queue.QueueSettings.shareGroupDefaults(), Optional.empty());
    deployment
        .deployment()
        .cluster(Optional.empty())
        .submit(
            new MetadataCommand.ReplaceQueue(name, Optional.empty(), Optional.of(stored)),
            Duration.ofMinutes(1));

    assertThat(queue.send("PATCH", target, "{'topics':['$']}").ok(200).get("name").asString())
        .isEqualTo(name);
    queue.send("DELETE", target, "").ok(204);

    queue.send("GET", target, "").problem(404, "queue_not_found");
  }
}
