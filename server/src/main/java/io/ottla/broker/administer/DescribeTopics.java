package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.serve.Permit;
import io.ottla.broker.serve.PermittedDirectory;
import java.util.List;
import java.util.Optional;

/** Describes topics. Thread-safe. */
public final class DescribeTopics {
  private final Deployment deployment;
  private final Permit permit;

  public DescribeTopics(Deployment deployment) {
    this(deployment, Permit.UNLIMITED);
  }

  /** Creates the use case for a caller who sees what this permit covers. */
  public DescribeTopics(Deployment deployment, Permit permit) {
    this.deployment = deployment;
    this.permit = permit;
  }

  /** Returns every topic of the named cluster, or of all clusters, by cluster and name. */
  public Answer<List<TopicDescription>> all(Optional<String> cluster) {
    if (cluster.isEmpty()) {
      return Answer.ok(
          deployment.all().stream()
              .flatMap(one -> TopicDescriptions.all(one, permit).stream())
              .toList());
    }
    Optional<Refusal> forbidden = permit.refusal(cluster.get());
    return forbidden.isPresent()
        ? Answer.refused(forbidden.get())
        : deployment
            .readyCluster(cluster)
            .then(one -> Answer.ok(TopicDescriptions.all(one, permit)));
  }

  /** Returns one topic, from the named cluster or from the only cluster that has it. */
  public Answer<TopicDescription> one(Optional<String> cluster, String name) {
    return new PermittedDirectory(deployment, permit)
        .topic(cluster, name)
        .then(found -> deployment.readyTopic(Optional.of(found.cluster().name()), name))
        .then(found -> Answer.ok(TopicDescriptions.of(found.cluster(), found.topic())));
  }
}
