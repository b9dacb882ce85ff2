/**
 * Generates HTTP requests from an OpenAPI 3.1 description: its examples, and mutations of them in
 * one or more fields. Used by tests and by the fault scenarios of {@code torture}.
 */
@NullMarked
package io.ottla.testkit.openapi;

import org.jspecify.annotations.NullMarked;
