package io.ottla.cluster.runtime.cluster;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeCommand;
import java.util.UUID;

/** Requests that a node bring its metadata view of a cluster up to date. */
@JsonTypeName("refresh_metadata")
public record RefreshView(UUID cluster) implements NodeCommand {}
