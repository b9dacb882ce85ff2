/**
 * Creates, runs and shuts down the clusters and brokers of this process. {@link
 * io.ottla.cluster.runtime.Deployment} is the entry point. Each cluster serializes the starts and
 * stops of its brokers on one lifecycle thread.
 */
@NullMarked
package io.ottla.cluster.runtime;

import org.jspecify.annotations.NullMarked;
