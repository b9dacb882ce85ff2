package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.util.List;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.node.ObjectNode;

/** A topic that validates with an Avro enum, and has one event of a soft-deleted version. */
final class SchemaFeature extends Feature {
  private final String subject;

  SchemaFeature(TestTopic topic) {
    super(topic);
    this.subject = "/registry/main/subjects/" + topic.name() + "-value";
  }

  @Override
  void arrange() throws Exception {
    admin.ok(register("first"));
    enableValidation();
    topic.publish(topic.event("first").put("key", "first"));
    admin.ok(register("first", "second"));
    admin.ok("DELETE " + subject + "/versions/1");
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case COMPACTION,
          ADD_PARTITIONS,
          RESTORE,
          RESTORE_CLUSTER,
          OFFLOAD,
          RESTART,
          CRASH_AND_REBUILD,
          STATE_LIMITS ->
          List.of(this::keepsItsRules, this::evolves, reads("first", "next"));
      case RETENTION, DELETE_RECORDS -> List.of(this::keepsItsRules, this::evolves);
      case RECREATE_TOPIC ->
          List.of(this::enableValidation, this::keepsItsRules, this::evolves, reads("next"));
      case DISK_FULL -> List.of(this::keepsItsRules, reads("first"));
      case SEARCH -> List.of(this::evolves, searchFinds("first", "next"));
      case STREAM -> List.of(this::evolves, streamDelivers("first", "next"));
      case FOREIGN_ACCESS -> List.of(this::othersCannotChangeTheSubject, this::keepsItsRules);
    };
  }

  private void enableValidation() throws Exception {
    topic.alter("{'schema_validation':'framed'}").expect(200);
  }

  private void keepsItsRules() throws Exception {
    assertThat(admin.ok("GET " + subject + "/versions")).hasToString("[2]");
    assertThat(admin.ok(register("first", "second")).required("version").asInt()).isEqualTo(2);
    assertProblem(admin.send(register("other")), 409, "incompatible_schema");
    assertProblem(admin.send("DELETE " + subject), 422, "schema_in_use");
  }

  private void evolves() throws Exception {
    assertProblem(admin.send("POST /events " + topic.event("next")), 422, "schema_violation");
    admin.ok(register("first", "second", "next"));
    topic.publish("next");
    assertThat(topic.read()).endsWith("next");
  }

  private Executable reads(String... values) {
    return () -> assertThat(topic.read()).containsExactly(values);
  }

  private void othersCannotChangeTheSubject() throws Exception {
    for (Caller other : List.of(server.neighbor(), server.outsider())) {
      other.assertForbidden(register("first", "second", "foreign"));
      other.assertForbidden("DELETE " + subject + "/versions/1?permanent=true");
    }
  }

  private String register(String... symbols) {
    ObjectNode schema = Api.object().put("type", "enum").put("name", "Step");
    List.of(symbols).forEach(schema.putArray("symbols")::add);
    return "POST " + subject + "/versions " + Api.object().put("schema", schema.toString());
  }
}
