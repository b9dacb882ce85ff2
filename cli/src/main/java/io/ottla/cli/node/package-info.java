/**
 * The {@code ./ottla node} and {@code feature} commands, which manage the nodes of a deployment.
 */
@NullMarked
package io.ottla.cli.node;

import org.jspecify.annotations.NullMarked;
