package io.ottla.cluster.api;

import com.github.benmanes.caffeine.cache.AsyncCache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.schema.InvalidSchemaException;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.content.schema.SchemaFormat;
import io.ottla.content.schema.SchemaSource;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaRegistry;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Parses schemas together with their references, and caches the results for all clusters of the
 * process. A cache miss blocks while the schema is parsed. Thread-safe.
 */
public final class CompiledSchemas {
  /** Keyed by content, because an id can have another meaning after a permanent deletion. */
  private static final AsyncCache<CacheKey, ServiceResult<ParsedSchema>> CACHE =
      Caffeine.newBuilder()
          .executor(Runnable::run)
          .maximumWeight(MemoryBudget.ofThisProcess().parsedSchemaBytes())
          .weigher(CompiledSchemas::weightOf)
          .buildAsync();

  private static final AtomicLong MISS_COUNT = new AtomicLong();

  /**
   * All that the parser reads.
   *
   * @param fingerprint keeps clients from choosing texts whose hash codes collide
   */
  private record CacheKey(String fingerprint, SchemaSource source) {}

  private CompiledSchemas() {}

  /**
   * Returns a schema of the registry in its parsed form. Fails with {@code INVALID_SCHEMA} only if
   * this build rejects a schema that another one has accepted.
   */
  public static ParsedSchema get(SchemaRegistry registry, RegisteredSchema schema) {
    return cachedResult(registry, schema).orThrow();
  }

  /** Like {@link #get}, but returns the very object that the cache holds, for a weak reference. */
  static ServiceResult<ParsedSchema> cachedResult(
      SchemaRegistry registry, RegisteredSchema schema) {
    CacheKey key;
    try {
      key = keyOf(registry, schema);
    } catch (ServiceException e) {
      return ServiceResult.rejected(e.error());
    }
    var pending = new CompletableFuture<ServiceResult<ParsedSchema>>();
    var cached = CACHE.asMap().putIfAbsent(key, pending);
    if (cached == null) {
      MISS_COUNT.incrementAndGet();
      // Parses on this thread and outside the cache's lock. Concurrent callers wait for the result.
      return pending
          .completeAsync(() -> ServiceResult.of(() -> parse(key.source())), Runnable::run)
          .join();
    }
    return cached.join();
  }

  static boolean isCached(SchemaRegistry registry, RegisteredSchema schema) {
    return ServiceResult.of(() -> keyOf(registry, schema))
        .toOptional()
        .filter(CACHE.asMap()::containsKey)
        .isPresent();
  }

  /** Returns how often {@link #get} has parsed a schema, for tests. */
  static long missCount() {
    return MISS_COUNT.get();
  }

  /** Removes a schema from the cache, for tests. */
  static void evict(SchemaRegistry registry, RegisteredSchema schema) {
    CACHE.synchronous().invalidate(keyOf(registry, schema));
  }

  private static CacheKey keyOf(SchemaRegistry registry, RegisteredSchema schema) {
    return new CacheKey(schema.fingerprint(), sourceOf(registry, schema.definition()));
  }

  /** The weight of a parsed schema includes its source. */
  private static int weightOf(CacheKey key, ServiceResult<ParsedSchema> result) {
    return result
        .toOptional()
        .map(ParsedSchema::weightBytes)
        .orElseGet(() -> Math.toIntExact(key.source().totalBytes()));
  }

  /** Parses a schema without caching it. Fails with {@code INVALID_SCHEMA}. */
  public static ParsedSchema parse(SchemaRegistry registry, SchemaDefinition definition) {
    return parse(sourceOf(registry, definition));
  }

  private static ParsedSchema parse(SchemaSource source) {
    // One request can parse thousands of schemas.
    FilterThrottle.yieldIfVirtual();
    try {
      return ParsedSchema.parse(source);
    } catch (InvalidSchemaException e) {
      throw invalidSchema(e);
    }
  }

  private static SchemaSource sourceOf(SchemaRegistry registry, SchemaDefinition definition) {
    try {
      Map<String, String> texts = new LinkedHashMap<>();
      collectReferences(registry, definition, new HashMap<>(), texts);
      return new SchemaSource(SchemaFormat.valueOf(definition.type()), definition.text(), texts);
    } catch (InvalidSchemaException e) {
      throw invalidSchema(e);
    }
  }

  private static ServiceException invalidSchema(InvalidSchemaException e) {
    return new ServiceException(ErrorCode.INVALID_SCHEMA, "Invalid schema: " + e.getMessage());
  }

  /**
   * Collects the direct and indirect references, each after its own dependencies.
   *
   * @param visited the fingerprint for each name seen so far
   */
  private static void collectReferences(
      SchemaRegistry registry,
      SchemaDefinition definition,
      Map<String, String> visited,
      Map<String, String> texts)
      throws InvalidSchemaException {
    for (SchemaDefinition.Reference reference : definition.references()) {
      RegisteredSchema target =
          registry
              .resolve(reference)
              .orElseThrow(() -> invalid(reference, "does not exist"))
              .schema();
      if (!target.type().equals(definition.type())) {
        throw invalid(reference, "has the type " + target.type());
      }
      String earlier = visited.putIfAbsent(reference.name(), target.fingerprint());
      if (visited.size() > SchemaSource.MAX_REFERENCES) {
        throw invalid(
            reference, "exceeds the limit of " + SchemaSource.MAX_REFERENCES + " references");
      }
      if (earlier == null) {
        collectReferences(registry, target.definition(), visited, texts);
        texts.put(reference.name(), target.text());
      } else if (!earlier.equals(target.fingerprint())) {
        throw invalid(reference, "conflicts with another reference of that name");
      }
    }
  }

  private static InvalidSchemaException invalid(
      SchemaDefinition.Reference reference, String reason) {
    return new InvalidSchemaException(
        "reference %s (version %s of subject %s) %s"
            .formatted(
                ServiceError.abbreviate(reference.name()),
                reference.version(),
                ServiceError.abbreviate(reference.subject()),
                reason));
  }
}
