package io.ottla.http.handler;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.security.authorization.Action.DESCRIBE;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.consumer.offset.CommitResult.Committed;
import io.ottla.service.consumer.offset.OffsetsRequest;
import io.ottla.state.group.model.StartFrom;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The routes of committed offsets. Thread-safe. */
public final class OffsetRoutes {
  private static final Set<String> COMMIT_FIELDS =
      Set.of("consumer_id", "cursor", "offsets", "group", "topic", "to", "cluster");
  private static final Set<String> KNOWN_OF_OFFSET =
      Set.of("topic", "partition", "offset", "metadata");
  private static final List<String> OF_RESETS = List.of("group", "topic", "to", "cluster");
  private static final List<String> OF_GROUPS = List.of("group", "topic", "cluster");

  private final Services use;

  public OffsetRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/offset", this::commit).ofNode().needs(CONSUME),
        Route.listing("/offset", this::describe).ofNode().needs(DESCRIBE));
  }

  /**
   * The answer.
   *
   * @param consumerId absent if a group was reset
   */
  record CommitJson(
      @JsonInclude(Include.NON_ABSENT) OptionalLong consumerId,
      String group,
      List<Committed> committed) {}

  /** {@code POST /offset}: commits offsets of a consumer, or resets a group. */
  private Reply commit(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(COMMIT_FIELDS);
    OptionalLong consumerId = fields.longInteger("consumer_id", 1, Long.MAX_VALUE);
    CommitRequest wanted =
        consumerId.isPresent() ? ofConsumer(fields, consumerId.getAsLong()) : reset(fields);
    CommitResult result = orProblem(use.commitOffsets(request.rights()).commit(wanted));
    return Reply.json(200, new CommitJson(result.consumerId(), result.group(), result.committed()));
  }

  private static CommitRequest ofConsumer(Fields fields, long consumerId)
      throws InvalidJsonException {
    for (String field : OF_RESETS) {
      if (fields.has(field)) {
        throw InvalidJsonException.field(
            field, "\"" + field + "\" resets a group and cannot stand beside \"consumer_id\".");
      }
    }
    return commitOf(fields, consumerId);
  }

  static CommitRequest.ByConsumer commitOf(Fields fields, long consumerId)
      throws InvalidJsonException {
    Optional<String> cursor = fields.text("cursor");
    if (!fields.has("offsets")) {
      return cursor.isPresent()
          ? new CommitRequest.UpToCursor(consumerId, cursor.get())
          : new CommitRequest.Position(consumerId);
    }
    if (cursor.isPresent()) {
      throw InvalidJsonException.field("offsets", "\"offsets\" cannot stand beside \"cursor\".");
    }
    return new CommitRequest.Offsets(consumerId, offsets(fields, KNOWN_OF_OFFSET));
  }

  private static CommitRequest reset(Fields fields) throws InvalidJsonException {
    Optional<String> group = fields.text("group");
    if (group.isEmpty()) {
      throw InvalidJsonException.field(
          "consumer_id", "\"consumer_id\" is required, or \"group\" to reset a group.");
    }
    if (fields.has("cursor")) {
      throw InvalidJsonException.field("cursor", "\"cursor\" belongs to a \"consumer_id\".");
    }
    Optional<StartFrom> to = fields.startFrom("to");
    List<PartitionOffset> offsets =
        fields.has("offsets") ? offsets(fields, KNOWN_OF_OFFSET) : List.of();
    if (to.isPresent() == !offsets.isEmpty()) {
      throw InvalidJsonException.field("to", "Either \"to\" or \"offsets\" says where to.");
    }
    return new CommitRequest.Reset(
        fields.text("cluster"), group.get(), fields.requiredText("topic"), to, offsets);
  }

  /** Reads the field {@code offsets}, whose objects may have the {@code known} fields. */
  static List<PartitionOffset> offsets(Fields fields, Set<String> known)
      throws InvalidJsonException {
    List<PartitionOffset> offsets = new ArrayList<>();
    for (Fields one : fields.objects("offsets", known)) {
      if (!one.has("partition")) {
        throw one.missing("partition");
      }
      if (!one.has("offset")) {
        throw one.missing("offset");
      }
      Optional<String> metadata = one.text("metadata");
      if (metadata.isPresent()
          && metadata.get().getBytes(StandardCharsets.UTF_8).length
              > PartitionOffset.MAX_METADATA_BYTES) {
        throw one.invalid("metadata", "must be at most 4 KiB");
      }
      offsets.add(
          new PartitionOffset(
              one.text("topic"),
              one.partition().getAsInt(),
              one.longInteger("offset", 0, Long.MAX_VALUE).getAsLong(),
              metadata));
    }
    if (offsets.isEmpty()) {
      throw fields.invalid("offsets", "must hold at least one offset");
    }
    return offsets;
  }

  /** {@code GET /offset}: the positions, commits and lag of a consumer or a group. */
  private Reply describe(Request request) throws InvalidJsonException, ProblemException {
    OffsetsRequest wanted =
        read(request.fields(Set.of("consumer_id", "group", "topic", "cluster")));
    return Reply.json(200, orProblem(use.describeOffsets(request.rights()).describe(wanted)));
  }

  private static OffsetsRequest read(Fields fields) throws InvalidJsonException {
    OptionalLong consumerId = fields.longInteger("consumer_id", 1, Long.MAX_VALUE);
    if (consumerId.isPresent()) {
      for (String field : OF_GROUPS) {
        if (fields.has(field)) {
          throw InvalidJsonException.field(
              field, "\"" + field + "\" cannot stand beside \"consumer_id\".");
        }
      }
      return new OffsetsRequest.OfConsumer(consumerId.getAsLong());
    }
    Optional<String> group = fields.text("group");
    if (group.isEmpty()) {
      throw InvalidJsonException.field("consumer_id", "\"consumer_id\" or \"group\" is required.");
    }
    return new OffsetsRequest.OfGroup(fields.text("cluster"), group.get(), fields.text("topic"));
  }
}
