/**
 * The answers to people who open the server in a browser, or ask it with {@code curl} without a
 * path: what the server is, its state, and the description of its API. Used by the table of routes.
 */
@NullMarked
package io.ottla.http.handler.page;

import org.jspecify.annotations.NullMarked;
