package io.ottla.storage.record;

import java.nio.ByteBuffer;

/**
 * The result of decoding a record's key or value with the schema that it names. Never stored.
 * Immutable.
 */
public sealed interface DecodedValue {
  /** The value as UTF-8 JSON, in a read-only buffer whose position must not be changed. */
  record AsJson(int schemaId, ByteBuffer json) implements DecodedValue {}

  /**
   * The value cannot be converted.
   *
   * @param isRegistered whether the schema exists. If not, the bytes may never have had one
   */
  record Failed(String reason, boolean isRegistered) implements DecodedValue {}
}
