package io.ottla.http.handler.backup;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.OPERATE;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.head.Media;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.Services;
import io.ottla.service.admin.backup.BackupCluster;
import io.ottla.service.admin.backup.ClusterBackup;
import io.ottla.service.admin.backup.RestoreBackup;
import io.ottla.service.admin.backup.RestoreBackup.RestoreResult;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The routes of backups. Thread-safe. */
public final class BackupRoutes {
  private static final KnownFields BACKUP_FIELDS =
      KnownFields.of(Set.of("topics", "max_bytes_per_second"));
  private static final long LEAST_RATE = 1024;
  private static final long DEFAULT_RATE = 64L << 20;
  private static final KnownFields RESTORE_FIELDS =
      KnownFields.of(Set.of("cluster", "topics", "as", "commits"));

  /** The interval at which a restore checks whether its client is silent. */
  private static final long LOOK_MS = 500;

  private final Services use;

  public BackupRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/cluster/{name}/backup", this::backup).needs(OPERATE),
        Route.of(
                "POST",
                "/restore",
                Map.of(Media.BYTES, new Route.Handling.OfArriving(this::restore)))
            .needs(OPERATE));
  }

  /**
   * {@code GET /cluster/{name}/backup}: streams a backup of a cluster, or of some of its topics.
   */
  private Reply backup(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    Fields fields = request.fields(BACKUP_FIELDS);
    var wanted =
        new BackupCluster.BackupRequest(
            request.pathParameter(0),
            topics(fields),
            fields
                .longInteger("max_bytes_per_second", LEAST_RATE, Long.MAX_VALUE)
                .orElse(DEFAULT_RATE));
    ClusterBackup backup = orProblem(use.backupCluster().open(wanted));
    return Reply.archive(backup.fileName(), new BackupBody(backup));
  }

  record RestoredJson(
      String cluster,
      List<String> topics,
      long groups,
      List<String> leftOut,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> missingQueues) {}

  /** {@code POST /restore}: restores topics from the backup in the body, while it arrives. */
  private Reply restore(Request request, StreamingRequestBody body)
      throws InvalidJsonException, ProblemException, InterruptedException {
    Fields fields = request.queryFields(RESTORE_FIELDS);
    var wanted =
        new RestoreBackup.RestoreRequest(
            fields.text("cluster"), topics(fields), fields.text("as"), fields.bool("commits"));
    CompletableFuture<ServiceResult<RestoreResult>> answer = new CompletableFuture<>();
    body.readBy(() -> run(wanted, body, answer));
    RestoreResult restored = orProblem(await(answer, body));
    return Reply.json(
        201,
        new RestoredJson(
            restored.cluster(),
            restored.topics(),
            restored.groups(),
            restored.skippedTopics(),
            restored.missingQueues()));
  }

  private void run(
      RestoreBackup.RestoreRequest wanted,
      StreamingRequestBody body,
      CompletableFuture<ServiceResult<RestoreResult>> answer) {
    try {
      answer.complete(use.restoreBackup().restore(wanted, new BodyInput(body)));
    } catch (IOException | RuntimeException | Error e) {
      answer.completeExceptionally(e);
    }
  }

  private static ServiceResult<RestoreResult> await(
      CompletableFuture<ServiceResult<RestoreResult>> answer, StreamingRequestBody body)
      throws ProblemException, InterruptedException {
    try {
      while (true) {
        try {
          return answer.get(LOOK_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
          if (body.mustEnd()) {
            throw new ProblemException(Problem.STOPPING);
          }
          if (body.isSilent() && !body.isWhole()) {
            throw new ProblemException(
                Problem.of(408, "request_timeout", "Nothing has arrived for too long."));
          }
        }
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof BodyInput.BodyException broken) {
        throw new ProblemException(broken.problem());
      }
      throw new IllegalStateException("a restore failed", e.getCause());
    } finally {
      body.abandon();
    }
  }

  /** Returns the names in the field {@code topics}; an empty list if the field was not given. */
  private static List<String> topics(Fields fields) throws InvalidJsonException {
    Optional<String> text = fields.text("topics");
    if (text.isEmpty()) {
      return List.of();
    }
    List<String> names = List.of(text.get().split(",", -1));
    if (names.contains("")) {
      throw fields.invalid("topics", "must be names of topics with commas between them");
    }
    return names;
  }

  /** The body of a request as a stream. Has one owner. */
  private static final class BodyInput extends InputStream {
    private final StreamingRequestBody body;

    /** Signals that the body cannot be read to its end. */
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

    BodyInput(StreamingRequestBody body) {
      this.body = body;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      int count = read(one, 0, 1);
      return count < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      try {
        return body.read(into, from, length);
      } catch (ProblemException e) {
        throw new BodyException(e.problem());
      }
    }
  }

  /** A backup as the body of an answer. */
  private static final class BackupBody implements StreamBody {
    private final ClusterBackup backup;
    private boolean whole;

    BackupBody(ClusterBackup backup) {
      this.backup = backup;
    }

    @Override
    public void writeTo(StreamOutput out) throws IOException, InterruptedException {
      whole = backup.writeTo(new Output(out));
    }

    @Override
    public boolean isWhole() {
      return whole;
    }

    @Override
    public void end() {
      backup.cancel();
    }

    @Override
    public void close() {
      backup.close();
    }

    /** Sends what is written in pieces, so that little is held for a slow client. */
    private static final class Output extends OutputStream {
      private static final int PIECE_BYTES = 128 * 1024;

      private final StreamOutput out;
      private int gatheredBytes;

      private Output(StreamOutput out) {
        this.out = out;
      }

      @Override
      public void write(int oneByte) throws IOException {
        write(new byte[] {(byte) oneByte}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int from, int count) throws IOException {
        for (int at = from; at < from + count; at += PIECE_BYTES) {
          int end = Math.min(at + PIECE_BYTES, from + count);
          out.write(bytes, at, end);
          gatheredBytes += end - at;
          if (gatheredBytes >= PIECE_BYTES) {
            flush();
          }
        }
      }

      @Override
      public void flush() throws IOException {
        out.flush();
        gatheredBytes = 0;
      }
    }
  }
}
