package io.ottla.cluster.runtime;

import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.state.metadata.Topic;

/** A topic and the cluster that it belongs to. */
public record ResolvedTopic(Cluster cluster, Topic topic) {}
