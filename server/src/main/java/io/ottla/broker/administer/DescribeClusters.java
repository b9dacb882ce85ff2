package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.host.Cluster;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.host.NotServed;
import io.ottla.broker.serve.Permit;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Describes clusters. Thread-safe. */
public final class DescribeClusters {
  private final Deployment deployment;
  private final Permit permit;

  public DescribeClusters(Deployment deployment) {
    this(deployment, Permit.UNLIMITED);
  }

  /** Creates the use case for a caller who sees what this permit covers. */
  public DescribeClusters(Deployment deployment, Permit permit) {
    this.deployment = deployment;
    this.permit = permit;
  }

  /** Returns all clusters, without their topics. */
  public List<ClusterDescription> all() {
    return deployment.all().stream()
        .filter(cluster -> permit.covers(cluster.name()))
        .map(ClusterDescriptions::of)
        .toList();
  }

  /** Returns the clusters that lie in the data directories and are not served. */
  public List<NotServed> notServed() {
    return permit.isUnlimited() ? deployment.notServed() : List.of();
  }

  /** Returns one cluster, with its topics and the directories that were set aside. */
  public Answer<ClusterDescription> one(String name) {
    return one(name, cluster -> ClusterDescriptions.whole(cluster, permit));
  }

  /** Returns the same without the topics, of which there may be thousands. */
  public Answer<ClusterDescription> outline(String name) {
    return one(name, ClusterDescriptions::outline);
  }

  private Answer<ClusterDescription> one(
      String name, Function<Cluster, ClusterDescription> describe) {
    Optional<Refusal> forbidden = permit.refusal(name);
    return forbidden.isPresent()
        ? Answer.refused(forbidden.get())
        : deployment
            .readyCluster(Optional.of(name))
            .then(cluster -> Answer.ok(describe.apply(cluster)));
  }
}
