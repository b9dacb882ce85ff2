package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.util.List;
import org.junit.jupiter.api.function.Executable;

/** An incoming webhook that has received one event, and whose secret has been rotated twice. */
final class IncomingWebhookFeature extends Feature {
  private static final String REVOKED = "the-revoked-secret";
  private static final String PREVIOUS = "the-previous-secret";
  private static final String CURRENT = "the-current-secret";

  private final String path;

  IncomingWebhookFeature(TestTopic topic) {
    super(topic);
    this.path = "/incoming-webhook/" + topic.name();
  }

  @Override
  void arrange() throws Exception {
    admin.ok(
        "POST /incoming-webhook "
            + Api.object()
                .put("name", topic.name())
                .put("topic", topic.name())
                .put("verification", "password")
                .put("secret", REVOKED)
                .put("id_from", "x-delivery")
                .put("key_from", "x-delivery"));
    assertThat(storedBy(REVOKED, "first")).isOne();
    for (String secret : List.of(PREVIOUS, CURRENT)) {
      admin.ok("PATCH %s {'secret':'%s'}".formatted(path, secret));
    }
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION,
          DELETE_RECORDS,
          COMPACTION,
          ADD_PARTITIONS,
          RESTORE,
          RESTORE_CLUSTER,
          OFFLOAD,
          RESTART,
          CRASH_AND_REBUILD,
          STATE_LIMITS ->
          List.of(this::recognizesRedelivery, this::acceptsOnlyValidSecrets);
      case RECREATE_TOPIC ->
          List.of(
              () -> assertThat(storedBy(CURRENT, "first")).isOne(), this::acceptsOnlyValidSecrets);
      case DISK_FULL -> List.of(this::recognizesRedelivery, this::reportsFullDisk);
      case SEARCH -> List.of(this::acceptsOnlyValidSecrets, searchFinds("first", "next"));
      case STREAM -> List.of(this::acceptsOnlyValidSecrets, streamDelivers("first", "next"));
      case FOREIGN_ACCESS -> List.of(this::tokensCannotUseWebhook, this::acceptsOnlyValidSecrets);
    };
  }

  private void recognizesRedelivery() throws Exception {
    assertThat(storedBy(CURRENT, "first")).isZero();
  }

  private void acceptsOnlyValidSecrets() throws Exception {
    assertProblem(deliver(REVOKED, "next"), 401, "invalid_signature");
    assertThat(storedBy(PREVIOUS, "next")).isOne();
    assertThat(storedBy(CURRENT, "next")).isZero();
    assertThat(topic.read()).containsOnlyOnce("next");
  }

  private void reportsFullDisk() throws Exception {
    assertProblem(deliver(CURRENT, "next"), 507, "disk_full");
    assertThat(admin.ok("GET " + path).findValuesAsString("code")).containsExactly("disk_full");
  }

  private void tokensCannotUseWebhook() throws Exception {
    assertProblem(server.outsider().send("GET " + path), 404, "incoming_webhook_not_found");
    for (Caller other : List.of(server.neighbor(), server.outsider())) {
      other.assertForbidden("PATCH %s {'secret':'%s'}".formatted(path, REVOKED));
      assertProblem(deliver(other.token(), "next"), 401, "invalid_signature");
    }
  }

  private int storedBy(String secret, String value) throws Exception {
    return deliver(secret, value).expect(200).required("stored").asInt();
  }

  private Api.Reply deliver(String secret, String value) throws Exception {
    return new Caller(admin.client(), admin.httpPort(), admin.kafkaPort(), secret)
        .send("POST /ingest/%s '%s'".formatted(topic.name(), value), "x-delivery", value);
  }
}
