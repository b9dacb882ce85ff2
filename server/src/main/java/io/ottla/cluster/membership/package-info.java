/**
 * The nodes of a deployment that is spread over several machines. They found the deployment
 * together, agree on its clusters, and know which of them leads. Each node has one broker of each
 * cluster.
 */
@NullMarked
package io.ottla.cluster.membership;

import org.jspecify.annotations.NullMarked;
