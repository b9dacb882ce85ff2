/**
 * JSON text: scanning, building and reading it, and the refusal of malformed text. This package
 * depends on no route and no event.
 */
@NullMarked
package io.ottla.http.json;

import org.jspecify.annotations.NullMarked;
