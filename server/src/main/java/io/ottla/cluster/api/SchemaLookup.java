package io.ottla.cluster.api;

import io.ottla.content.FilterThrottle;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaRegistry;
import java.util.HashMap;
import java.util.Map;

/**
 * Remembers the parsed schemas that one request uses, so that few of its values need the shared
 * cache. Not thread-safe.
 */
public final class SchemaLookup {
  private static final int MAX_SCHEMAS = 4;

  private final FilterThrottle throttle;
  private final Map<String, ServiceResult<ParsedSchema>> byFingerprint = new HashMap<>();

  /**
   * Creates a lookup that releases the caller's permit before it waits for a schema to be parsed.
   */
  public SchemaLookup(FilterThrottle throttle) {
    this.throttle = throttle;
  }

  /** Returns the parsed form of a schema in the registry. May block. */
  public ServiceResult<ParsedSchema> get(SchemaRegistry registry, RegisteredSchema schema) {
    ServiceResult<ParsedSchema> parsed = byFingerprint.get(schema.fingerprint());
    if (parsed == null) {
      if (byFingerprint.size() == MAX_SCHEMAS) {
        byFingerprint.clear();
      }
      throttle.release();
      parsed = CompiledSchemas.get(registry, schema);
      byFingerprint.put(schema.fingerprint(), parsed);
    }
    return parsed;
  }
}
