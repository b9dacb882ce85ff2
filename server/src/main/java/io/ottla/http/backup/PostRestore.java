package io.ottla.http.backup;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.backup.RestoreBackup;
import io.ottla.broker.backup.RestoreBackup.Restored;
import io.ottla.http.body.ArrivingBody;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.ArrivingHandler;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** {@code POST /restore}: restores topics from the backup in the body, while it arrives. */
public final class PostRestore implements ArrivingHandler {
  private static final KnownFields KNOWN =
      KnownFields.of(Set.of("cluster", "topics", "as", "commits"));

  /** The interval at which a restore checks whether its client is silent. */
  private static final long LOOK_MS = 500;

  private final Restore restore;

  /** Restores a backup. */
  @FunctionalInterface
  public interface Restore {
    /** Reads the backup to its end. */
    Answer<Restored> restore(RestoreBackup.Request request, InputStream in) throws IOException;
  }

  private record Document(String cluster, List<String> topics, long groups, List<String> leftOut) {}

  /** Creates a handler that calls {@code restore}. */
  public PostRestore(Restore restore) {
    this.restore = restore;
  }

  @Override
  public Reply handle(Request request, ArrivingBody body)
      throws InvalidJsonException, ProblemException, InterruptedException {
    Fields fields = request.queryFields(KNOWN);
    var wanted =
        new RestoreBackup.Request(
            fields.text("cluster"),
            TopicNames.of(fields),
            fields.text("as"),
            fields.bool("commits"));
    CompletableFuture<Answer<Restored>> answer = new CompletableFuture<>();
    body.readBy(() -> run(wanted, body, answer));
    Restored restored = RequestHandler.valueOf(await(answer, body));
    return Reply.json(
        201,
        new Document(restored.cluster(), restored.topics(), restored.groups(), restored.leftOut()));
  }

  private void run(
      RestoreBackup.Request wanted, ArrivingBody body, CompletableFuture<Answer<Restored>> answer) {
    try {
      answer.complete(restore.restore(wanted, new BodyInput(body)));
    } catch (IOException | RuntimeException | Error e) {
      answer.completeExceptionally(e);
    }
  }

  private static Answer<Restored> await(
      CompletableFuture<Answer<Restored>> answer, ArrivingBody body)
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
}
