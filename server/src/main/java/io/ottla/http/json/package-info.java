/**
 * Parses and writes JSON, and reports errors for malformed input. This package does not depend on
 * routes or events.
 */
@NullMarked
package io.ottla.http.json;

import org.jspecify.annotations.NullMarked;
