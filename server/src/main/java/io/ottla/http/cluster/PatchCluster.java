package io.ottla.http.cluster;

import io.ottla.broker.administer.ClusterDescription;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.port.KafkaPorts;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.OptionalInt;
import java.util.Set;

/** {@code PATCH /cluster/{name}}: changes the ports for Kafka's clients. */
public final class PatchCluster implements RequestHandler {
  static final String KAFKA_PORT = "kafka_port";

  private static final Set<String> KNOWN = Set.of(KAFKA_PORT);

  private final AlterPorts alter;

  /** Changes the ports of a cluster. */
  @FunctionalInterface
  public interface AlterPorts {
    /** Changes nothing if no port is given. */
    Answer<ClusterDescription> alter(String cluster, OptionalInt kafkaPort);
  }

  /** Creates a handler that calls {@code alter}. */
  public PatchCluster(AlterPorts alter) {
    this.alter = alter;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    OptionalInt kafkaPort = kafkaPort(request.fields(KNOWN));
    return Reply.json(
        200,
        ClusterJson.of(RequestHandler.valueOf(alter.alter(request.pathParameter(0), kafkaPort))));
  }

  /** Returns the choice of ports, for which {@code null} stands for none. */
  static OptionalInt kafkaPort(Fields fields) throws InvalidJsonException {
    return fields.isNull(KAFKA_PORT)
        ? OptionalInt.of(KafkaPorts.NONE)
        : fields.integer(KAFKA_PORT, 0, KafkaPorts.HIGHEST);
  }
}
