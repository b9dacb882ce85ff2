package io.ottla.testkit.openapi;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A parameter of an operation. Immutable.
 *
 * @param in the place: {@code path}, {@code query} or {@code header}
 * @param example the text of its example; null if it has none
 */
public record Parameter(
    String name, String in, boolean required, JsonNode schema, @Nullable String example) {}
