/**
 * Groups that are led on other nodes: who leads them, and how rounds, reads and the metadata
 * travel. See decision 53.
 */
@NullMarked
package io.ottla.cluster.forwarding;

import org.jspecify.annotations.NullMarked;
