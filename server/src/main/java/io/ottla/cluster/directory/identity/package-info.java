/**
 * The identity files of deployments, clusters and brokers, which say whose each directory is. The
 * package also handles directories that contradict these files. Its code runs on the thread that
 * opens a cluster or starts a broker, and never while a request is served.
 */
@NullMarked
package io.ottla.cluster.directory.identity;

import org.jspecify.annotations.NullMarked;
