package io.ottla.cluster.api;

import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaRegistry;
import java.lang.ref.WeakReference;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the parsed schemas that one request uses, so that few of its values need the shared
 * cache. Not thread-safe.
 *
 * <p>Invariant: a request that waits for its client or for a permit does not keep a schema in
 * memory. Each can have megabytes, and only the shared cache accounts for them.
 */
public final class SchemaLookup {
  private static final int MAX_SCHEMAS = 4;

  private final FilterThrottle throttle;
  private final IdentityHashMap<RegisteredSchema, WeakReference<ServiceResult<ParsedSchema>>> used =
      new IdentityHashMap<>(MAX_SCHEMAS);
  private long parsedBytes;

  /** Creates a lookup with the caller's only throttle. */
  public SchemaLookup(FilterThrottle throttle) {
    this.throttle = throttle;
  }

  /**
   * Blocks until a value of the given size may be converted, and returns the parsed schema. The
   * caller must not retain it, and must release the throttle.
   */
  public ParsedSchema acquire(SchemaRegistry registry, RegisteredSchema schema, int valueBytes) {
    return acquireResult(registry, schema, valueBytes).orThrow();
  }

  /** Like {@link #acquire}, but returns the cached outcome instead of throwing its error. */
  ServiceResult<ParsedSchema> acquireResult(
      SchemaRegistry registry, RegisteredSchema schema, int valueBytes) {
    if (find(schema) == null) {
      throttle.release();
      load(registry, schema);
    }
    throttle.beforeConverting(valueBytes);
    ServiceResult<ParsedSchema> parsed = find(schema);
    return parsed != null ? parsed : load(registry, schema);
  }

  /** Returns the total weight of the schemas that were not in the shared cache. */
  public long parsedBytes() {
    return parsedBytes;
  }

  /** Returns a schema that was acquired recently, unless it has been collected. Never blocks. */
  @Nullable ServiceResult<ParsedSchema> find(RegisteredSchema schema) {
    var reference = used.get(schema);
    return reference == null ? null : reference.get();
  }

  private ServiceResult<ParsedSchema> load(SchemaRegistry registry, RegisteredSchema schema) {
    if (used.size() == MAX_SCHEMAS) {
      used.clear();
    }
    boolean wasCached = CompiledSchemas.isCached(registry, schema);
    ServiceResult<ParsedSchema> parsed = CompiledSchemas.cachedResult(registry, schema);
    if (!wasCached) {
      parsedBytes += parsed.toOptional().map(ParsedSchema::weightBytes).orElse(0);
    }
    used.put(schema, new WeakReference<>(parsed));
    return parsed;
  }
}
