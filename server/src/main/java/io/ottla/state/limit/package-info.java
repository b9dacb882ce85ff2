/**
 * The limits on replicated state: the kinds of state that clients can grow, the limit of each, and
 * the rule that shares a limit among its holders. See decision 62.
 *
 * <p>State machines check the limits on their apply threads. This package starts no threads.
 */
@NullMarked
package io.ottla.state.limit;

import org.jspecify.annotations.NullMarked;
