/**
 * The commands for queues and webhooks: {@code queue}, {@code job}, {@code work}, {@code schedule},
 * {@code webhook} and {@code incoming-webhook}.
 */
@NullMarked
package io.ottla.cli.queue;

import org.jspecify.annotations.NullMarked;
