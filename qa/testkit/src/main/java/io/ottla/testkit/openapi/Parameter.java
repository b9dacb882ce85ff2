package io.ottla.testkit.openapi;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A parameter of an OpenAPI operation. Immutable.
 *
 * @param in the location: {@code path}, {@code query} or {@code header}
 * @param example the example value as text; null if there is none
 */
public record Parameter(
    String name, String in, boolean required, JsonNode schema, @Nullable String example) {}
