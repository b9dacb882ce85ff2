package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.http.codec.Fields;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.Services;
import io.ottla.service.consumer.offset.CommitOffsets;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.DeleteOffsets;
import io.ottla.service.consumer.offset.OffsetsRequest;
import io.ottla.state.group.model.StartFrom;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Routes that commit, reset, delete and describe offsets. Thread-safe. */
public final class OffsetRoutes {
  private static final Set<String> COMMIT_FIELDS =
      Set.of(
          "consumer_id",
          "cursor",
          "offsets",
          "group",
          "topic",
          "to",
          "cluster",
          "dry_run",
          "confirm");
  private static final Set<String> OFFSET_FIELDS =
      Set.of("topic", "partition", "offset", "metadata");
  private static final List<String> RESET_FIELDS =
      List.of("group", "topic", "to", "cluster", "dry_run", "confirm");
  private static final List<String> GROUP_FIELDS = List.of("group", "topic", "cluster");

  private final Services services;

  public OffsetRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/offset", this::commit).onAnyNode().requires(CONSUME),
        Route.of("DELETE", "/offset", this::delete).onAnyNode().requires(CONSUME),
        Route.listing("/offset", this::describe).onAnyNode().requires(DESCRIBE));
  }

  /** {@code POST /offset}: commits a consumer's offsets or resets a group's offsets. */
  private Reply commit(Request request) {
    Fields fields = request.fields(COMMIT_FIELDS);
    OptionalLong consumerId = parseCommittingConsumer(fields);
    CommitOffsets service = services.commitOffsets(request.permissions());
    if (consumerId.isPresent()) {
      return Reply.json(200, service.commit(parseConsumerCommit(fields, consumerId.getAsLong())));
    }
    CommitRequest.Reset reset = parseReset(fields, Plans.consentOf(fields));
    return reset.consent() instanceof Consent.DryRun
        ? Plans.dryRun(service.preview(reset))
        : Reply.json(200, service.commit(reset));
  }

  /** {@code DELETE /offset}: deletes a group's committed offsets in one topic. */
  private Reply delete(Request request) {
    Fields fields = request.fields(Plans.fields().and(Set.copyOf(GROUP_FIELDS)));
    DeleteOffsets service = services.deleteOffsets(request.permissions());
    return Plans.noContent(
        fields,
        consent ->
            service.delete(
                fields.text("cluster"),
                fields.requiredText("group"),
                fields.requiredText("topic"),
                consent));
  }

  /**
   * Returns the {@code consumer_id}, or else the consumer that received the cursor. A cursor is not
   * signed, so both need the same authorization.
   */
  private static OptionalLong parseCommittingConsumer(Fields fields) {
    OptionalLong consumerId = fields.longInteger("consumer_id", 1, Long.MAX_VALUE);
    Optional<String> cursor = fields.text("cursor");
    if (consumerId.isPresent() || cursor.isEmpty()) {
      return consumerId;
    }
    OptionalLong recipient = CommitOffsets.consumerIdOf(cursor.get());
    if (recipient.isEmpty()) {
      throw fields.invalid("cursor", "must come from a response or stream of a consumer");
    }
    return recipient;
  }

  private static CommitRequest parseConsumerCommit(Fields fields, long consumerId) {
    for (String field : RESET_FIELDS) {
      if (fields.has(field)) {
        throw ServiceException.invalid(
            field,
            "\""
                + field
                + "\" is for resetting a group and cannot be combined with \"consumer_id\" or"
                + " \"cursor\".");
      }
    }
    Optional<String> cursor = fields.text("cursor");
    return cursor.isPresent() && fields.has("offsets")
        ? new CommitRequest.PartOfResponse(
            consumerId, cursor.get(), parseOffsets(fields, OFFSET_FIELDS))
        : parseCommit(fields, consumerId);
  }

  static CommitRequest.ByConsumer parseCommit(Fields fields, long consumerId) {
    Optional<String> cursor = fields.text("cursor");
    if (cursor.isPresent()) {
      if (fields.hasNonEmpty("offsets")) {
        throw fields.invalid("offsets", "cannot be combined with \"cursor\"");
      }
      return new CommitRequest.UpToCursor(consumerId, cursor.get());
    }
    // An empty list is rejected here: treating it as omitted would commit all delivered events.
    return fields.has("offsets")
        ? new CommitRequest.Offsets(consumerId, parseOffsets(fields, OFFSET_FIELDS))
        : new CommitRequest.Position(consumerId);
  }

  private static CommitRequest.Reset parseReset(Fields fields, Consent consent) {
    Optional<String> group = fields.text("group");
    if (group.isEmpty()) {
      throw ServiceException.invalid(
          "consumer_id",
          "\"consumer_id\" or \"cursor\" is required, or \"group\" to reset a group.");
    }
    Optional<StartFrom> to = fields.startFrom("to");
    List<PartitionOffset> offsets =
        fields.hasNonEmpty("offsets") ? parseOffsets(fields, OFFSET_FIELDS) : List.of();
    if (to.isPresent() == !offsets.isEmpty()) {
      throw ServiceException.invalid("to", "Exactly one of \"to\" and \"offsets\" is required.");
    }
    return new CommitRequest.Reset(
        fields.text("cluster"), group.get(), fields.requiredText("topic"), to, offsets, consent);
  }

  /**
   * Parses the {@code offsets} array, which must not be empty.
   *
   * @param allowedFields the fields that each element may have
   */
  static List<PartitionOffset> parseOffsets(Fields fields, Set<String> allowedFields) {
    List<PartitionOffset> offsets = new ArrayList<>();
    for (Fields entry : fields.objects("offsets", allowedFields)) {
      if (!entry.has("partition")) {
        throw entry.missing("partition");
      }
      if (!entry.has("offset")) {
        throw entry.missing("offset");
      }
      Optional<String> metadata = entry.text("metadata");
      if (metadata.isPresent()
          && metadata.get().getBytes(StandardCharsets.UTF_8).length
              > PartitionOffset.MAX_METADATA_BYTES) {
        throw entry.invalid("metadata", "must be at most 4 KiB");
      }
      offsets.add(
          new PartitionOffset(
              entry.text("topic"),
              entry.partition().getAsInt(),
              entry.longInteger("offset", 0, Long.MAX_VALUE).getAsLong(),
              metadata));
    }
    if (offsets.isEmpty()) {
      throw fields.invalid("offsets", "must contain at least one offset");
    }
    return offsets;
  }

  /**
   * {@code GET /offset}: returns the positions, committed offsets and lag of a consumer or group.
   */
  private Reply describe(Request request) {
    OffsetsRequest offsetsRequest =
        parseOffsetsRequest(request.fields(Set.of("consumer_id", "group", "topic", "cluster")));
    return Reply.json(
        200, services.describeOffsets(request.permissions()).describe(offsetsRequest));
  }

  private static OffsetsRequest parseOffsetsRequest(Fields fields) {
    OptionalLong consumerId = fields.longInteger("consumer_id", 1, Long.MAX_VALUE);
    if (consumerId.isPresent()) {
      for (String field : GROUP_FIELDS) {
        if (fields.has(field)) {
          throw ServiceException.invalid(
              field, "\"" + field + "\" cannot be combined with \"consumer_id\".");
        }
      }
      return new OffsetsRequest.OfConsumer(consumerId.getAsLong());
    }
    Optional<String> group = fields.text("group");
    if (group.isEmpty()) {
      throw ServiceException.invalid("consumer_id", "\"consumer_id\" or \"group\" is required.");
    }
    return new OffsetsRequest.OfGroup(fields.text("cluster"), group.get(), fields.text("topic"));
  }
}
