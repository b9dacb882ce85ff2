/**
 * Serves the web console's static files, which come from the {@code console} module. Used by the
 * route table.
 */
@NullMarked
package io.ottla.http.handler.console;

import org.jspecify.annotations.NullMarked;
