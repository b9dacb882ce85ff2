/**
 * Access to groups whose leader is on another node: leader tracking, forwarding of proposals and
 * reads, and metadata propagation. See decision 53.
 */
@NullMarked
package io.ottla.cluster.node.forwarding;

import org.jspecify.annotations.NullMarked;
