package io.ottla.http.cluster;

import io.ottla.broker.administer.ClusterDescription;
import io.ottla.broker.administer.CreateCluster;
import io.ottla.broker.answer.Answer;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import io.ottla.http.topic.TopicFields;
import io.ottla.metadata.ClusterIdentity;
import java.util.Set;
import java.util.function.Function;

/** {@code POST /cluster}: makes a cluster. */
public final class PostCluster implements RequestHandler {
  private static final KnownFields KNOWN =
      KnownFields.of(
              Set.of("name", "num_brokers", "log_directory", "partitions", PatchCluster.KAFKA_PORT))
          .and(TopicFields.RETENTION);

  private final Function<CreateCluster.Request, Answer<ClusterDescription>> create;

  /** Creates a handler that calls {@code create}. */
  public PostCluster(Function<CreateCluster.Request, Answer<ClusterDescription>> create) {
    this.create = create;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    var wanted =
        new CreateCluster.Request(
            fields.requiredText("name"),
            fields.integer("num_brokers", 1, ClusterIdentity.MAX_BROKERS),
            fields.text("log_directory"),
            TopicFields.partitions(fields),
            TopicFields.retentionHours(fields),
            PatchCluster.kafkaPort(fields));
    return Reply.json(201, ClusterJson.of(RequestHandler.valueOf(create.apply(wanted))));
  }
}
