/**
 * The handlers of {@code /cluster}, for clusters and their brokers. Used by the table of routes.
 */
@NullMarked
package io.ottla.http.cluster;

import org.jspecify.annotations.NullMarked;
