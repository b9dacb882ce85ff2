/**
 * The replicated log of webhook delivery attempts. A data group's apply thread modifies it, and any
 * thread may query it.
 */
@NullMarked
package io.ottla.state.webhook;

import org.jspecify.annotations.NullMarked;
