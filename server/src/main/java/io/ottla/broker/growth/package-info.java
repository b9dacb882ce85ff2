/**
 * How a server with clusters becomes one of several nodes: the others copy their brokers from it
 * before they found a deployment together. Nothing here runs once a node belongs to a deployment.
 */
@NullMarked
package io.ottla.broker.growth;

import org.jspecify.annotations.NullMarked;
