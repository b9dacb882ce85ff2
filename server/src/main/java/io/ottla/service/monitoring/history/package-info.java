/**
 * The traffic of topics and the lags of consumer groups in the last hour, in memory. The package
 * {@code service.monitoring} measures them and answers requests from them.
 */
@NullMarked
package io.ottla.service.monitoring.history;

import org.jspecify.annotations.NullMarked;
