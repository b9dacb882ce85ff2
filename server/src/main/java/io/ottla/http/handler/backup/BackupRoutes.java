package io.ottla.http.handler.backup;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.OPERATE;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.cluster.restore.RestoreProgress;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.admin.backup.BackupSelector;
import io.ottla.service.admin.backup.RestoreBackup;
import io.ottla.service.admin.backup.RestoreBackup.RestoreResult;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Backup and restore routes. Thread-safe. */
public final class BackupRoutes {

  private static final KnownFields RESTORE_FIELDS =
      KnownFields.of(Set.of("cluster", "topics", "as", "commits", "queues"));

  /** How often a restore checks for an idle client or server shutdown. */
  private static final long CHECK_INTERVAL_MS = 500;

  private final Services services;

  public BackupRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(Route.of("POST", "/restore", this::restore).requires(OPERATE));
  }

  record RestoredJson(
      String cluster,
      List<String> topics,
      long groups,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> continuedQueues,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> replayedQueues,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> missingQueues,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) long scheduledEvents) {}

  /** {@code POST /restore}: restores topics from a backup that is streamed in the request body. */
  private Reply restore(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    Fields fields = request.fields(RESTORE_FIELDS);
    var restoreRequest =
        new RestoreBackup.RestoreRequest(
            fields.text("cluster"),
            parseTopics(fields),
            fields.text("as"),
            fields.bool("commits"),
            parseReplaysQueues(fields));
    var newest = new BackupSelector(Optional.empty(), Optional.empty(), Optional.empty());
    RestoreResult restored =
        orProblem(
            services.restoreBackup().restoreTopics(newest, restoreRequest, RestoreProgress.NONE));
    return Reply.json(
        201,
        new RestoredJson(
            restored.cluster(),
            restored.topics(),
            restored.groups(),
            restoreRequest.replaysQueues() ? List.of() : restored.existingQueues(),
            restoreRequest.replaysQueues() ? restored.existingQueues() : List.of(),
            restored.missingQueues(),
            restored.scheduledEvents()));
  }

  private static boolean parseReplaysQueues(Fields fields) throws InvalidJsonException {
    return switch (fields.text("queues").orElse("continue")) {
      case "continue" -> false;
      case "replay" -> true;
      default -> throw fields.invalid("queues", "must be continue or replay");
    };
  }

  /** Parses the comma-separated {@code topics} field. Returns an empty list if it is absent. */
  private static List<String> parseTopics(Fields fields) throws InvalidJsonException {
    Optional<String> text = fields.text("topics");
    if (text.isEmpty()) {
      return List.of();
    }
    List<String> names = List.of(text.get().split(",", -1));
    if (names.contains("")) {
      throw fields.invalid("topics", "must be a comma-separated list of topic names");
    }
    return names;
  }

  /** Adapts a request body to an {@link InputStream}. Not thread-safe. */
  private static final class BodyInputStream extends InputStream {
    private final StreamingRequestBody body;

    /** Thrown if the body cannot be read completely. */
    static final class BodyException extends IOException {
      private static final long serialVersionUID = 1L;

      private final transient Problem problem;

      private BodyException(Problem problem) {
        super(problem.detail());
        this.problem = problem;
      }

      Problem problem() {
        return problem;
      }
    }

    BodyInputStream(StreamingRequestBody body) {
      this.body = body;
    }

    @Override
    public int read() throws IOException {
      byte[] buffer = new byte[1];
      int count = read(buffer, 0, 1);
      return count < 0 ? -1 : buffer[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int from, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      try {
        return body.read(buffer, from, length);
      } catch (ProblemException e) {
        throw new BodyException(e.problem());
      }
    }
  }
}
