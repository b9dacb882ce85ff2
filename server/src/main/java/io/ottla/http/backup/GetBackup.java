package io.ottla.http.backup;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.backup.BackupCluster;
import io.ottla.broker.backup.ClusterBackup;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;

/** {@code GET /cluster/{name}/backup}: streams a backup of a cluster, or of some of its topics. */
public final class GetBackup implements RequestHandler {
  private static final KnownFields KNOWN = KnownFields.of(Set.of("topics", "max_bytes_per_second"));
  private static final long LEAST_RATE = 1024;
  private static final long DEFAULT_RATE = 64L << 20;

  private final Open open;

  /** Begins a backup. */
  @FunctionalInterface
  public interface Open {
    /** Decides what the backup holds. */
    Answer<ClusterBackup> open(BackupCluster.Request request) throws InterruptedException;
  }

  /** Creates a handler that calls {@code open}. */
  public GetBackup(Open open) {
    this.open = open;
  }

  @Override
  public Reply handle(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    Fields fields = request.fields(KNOWN);
    var wanted =
        new BackupCluster.Request(
            request.pathParameter(0),
            TopicNames.of(fields),
            fields
                .longInteger("max_bytes_per_second", LEAST_RATE, Long.MAX_VALUE)
                .orElse(DEFAULT_RATE));
    ClusterBackup backup = RequestHandler.valueOf(open.open(wanted));
    return Reply.archive(backup.fileName(), new BackupBody(backup));
  }
}
