package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Done;
import io.ottla.broker.host.Deployment;

/** Deletes a cluster, its brokers and its directory. Thread-safe. */
public final class DeleteCluster {
  private final Deployment deployment;

  public DeleteCluster(Deployment deployment) {
    this.deployment = deployment;
  }

  /** Deletes the cluster, and answers once its directory is removed. */
  public Answer<Done> delete(String name) {
    return deployment.deleteCluster(name);
  }
}
