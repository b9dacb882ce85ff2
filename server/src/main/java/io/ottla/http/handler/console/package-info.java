/**
 * The files of the console in a browser, from the module {@code console}. Used by the table of
 * routes.
 */
@NullMarked
package io.ottla.http.handler.console;

import org.jspecify.annotations.NullMarked;
