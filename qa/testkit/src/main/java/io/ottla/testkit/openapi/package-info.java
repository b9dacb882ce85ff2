/**
 * Requests that are made from a description of an HTTP API in OpenAPI 3.1: its examples, and what
 * differs from them in one field or in many. Used by tests and by the attacks of {@code torture}.
 */
@NullMarked
package io.ottla.testkit.openapi;

import org.jspecify.annotations.NullMarked;
