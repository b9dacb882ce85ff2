package io.ottla.http.offset;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.fetch.StartFrom;
import io.ottla.broker.offset.CommitRequest;
import io.ottla.broker.offset.CommitRequest.PartitionOffset;
import io.ottla.broker.offset.CommitResult;
import io.ottla.broker.offset.CommitResult.Committed;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** {@code POST /offset}: commits offsets of a consumer, or resets a group. */
public final class PostOffset implements RequestHandler {
  private static final Set<String> KNOWN =
      Set.of("consumer_id", "cursor", "offsets", "group", "topic", "to", "cluster");
  private static final Set<String> KNOWN_OF_OFFSET =
      Set.of("topic", "partition", "offset", "metadata");
  private static final List<String> OF_RESETS = List.of("group", "topic", "to", "cluster");

  private final Commit commit;

  /** Commits offsets. */
  @FunctionalInterface
  public interface Commit {
    /** Commits the offsets of a request. */
    Answer<CommitResult> commit(CommitRequest request) throws InterruptedException;
  }

  /**
   * The answer.
   *
   * @param consumerId absent if a group was reset
   */
  private record Commits(
      @JsonInclude(Include.NON_ABSENT) OptionalLong consumerId,
      String group,
      List<Committed> committed) {}

  /** Creates a handler that calls {@code commit}. */
  public PostOffset(Commit commit) {
    this.commit = commit;
  }

  @Override
  public Reply handle(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    Fields fields = request.fields(KNOWN);
    OptionalLong consumerId = fields.longInteger("consumer_id", 1, Long.MAX_VALUE);
    CommitRequest wanted =
        consumerId.isPresent() ? ofConsumer(fields, consumerId.getAsLong()) : reset(fields);
    CommitResult result = RequestHandler.valueOf(commit.commit(wanted));
    return Reply.json(200, new Commits(result.consumerId(), result.group(), result.committed()));
  }

  private static CommitRequest ofConsumer(Fields fields, long consumerId)
      throws InvalidJsonException {
    for (String field : OF_RESETS) {
      if (fields.has(field)) {
        throw InvalidJsonException.field(
            field, "\"" + field + "\" resets a group and cannot stand beside \"consumer_id\".");
      }
    }
    Optional<String> cursor = fields.text("cursor");
    if (!fields.has("offsets")) {
      return cursor.isPresent()
          ? new CommitRequest.UpToCursor(consumerId, cursor.get())
          : new CommitRequest.Position(consumerId);
    }
    if (cursor.isPresent()) {
      throw InvalidJsonException.field("offsets", "\"offsets\" cannot stand beside \"cursor\".");
    }
    return new CommitRequest.Offsets(consumerId, offsets(fields));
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
    List<PartitionOffset> offsets = fields.has("offsets") ? offsets(fields) : List.of();
    if (to.isPresent() == !offsets.isEmpty()) {
      throw InvalidJsonException.field("to", "Either \"to\" or \"offsets\" says where to.");
    }
    return new CommitRequest.Reset(
        fields.text("cluster"), group.get(), fields.requiredText("topic"), to, offsets);
  }

  private static List<PartitionOffset> offsets(Fields fields) throws InvalidJsonException {
    List<PartitionOffset> offsets = new ArrayList<>();
    for (Fields one : fields.objects("offsets", KNOWN_OF_OFFSET)) {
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
}
