/**
 * The routes: one class for each noun, with one method for each request. A method reads the
 * request, calls a use case with the caller's rights, and writes the answer. It runs on the
 * request's thread.
 */
@NullMarked
package io.ottla.http.handler;

import org.jspecify.annotations.NullMarked;
