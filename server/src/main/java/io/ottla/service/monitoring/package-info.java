/**
 * Statistics for monitoring. They are computed on demand from existing in-memory state, and never
 * wait for a lock that may be held during a request, a state machine apply or disk I/O.
 */
@NullMarked
package io.ottla.service.monitoring;

import org.jspecify.annotations.NullMarked;
