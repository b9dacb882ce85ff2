/**
 * Avro, JSON Schema and Protobuf: parses schemas, checks their compatibility, validates payloads,
 * and converts them to and from JSON. Start at {@link io.ottla.content.schema.ParsedSchema}.
 *
 * <p>Schemas and payloads are untrusted, so each operation has limits on its time, memory and stack
 * depth. No schema can make this package open a URL or a file. It runs on the caller's thread, and
 * loads a format's libraries when the format is first used.
 */
@NullMarked
package io.ottla.content.schema;

import org.jspecify.annotations.NullMarked;
