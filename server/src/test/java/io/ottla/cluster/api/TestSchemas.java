package io.ottla.cluster.api;

import io.ottla.content.schema.ParsedSchema;
import io.ottla.security.authorization.Owner;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaChange;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaRegistry;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Optional;

/** Schemas for tests that have no server. */
public final class TestSchemas {
  private TestSchemas() {}

  /**
   * Returns the change that adds a version to the subject of topic {@code t}. Its number is its id.
   */
  public static SchemaChange addVersion(int id, String avro) {
    return addVersion(id, "AVRO", avro);
  }

  /** Like {@link #addVersion(int, String)}, for any format. */
  public static SchemaChange addVersion(int id, String type, String text) {
    var definition =
        new SchemaDefinition(type, text.replace('\'', '"'), List.of(), Optional.empty());
    return new SchemaChange.AddVersion(
        "t-value", id, new RegisteredSchema(id, text, definition), Owner.ANONYMOUS);
  }

  /** Removes a schema from the shared cache, and returns a reference to its parsed form. */
  public static WeakReference<ParsedSchema> evict(SchemaRegistry registry, int id) {
    RegisteredSchema schema = registry.schema(id).orElseThrow();
    ParsedSchema parsed = CompiledSchemas.get(registry, schema);
    CompiledSchemas.evict(registry, schema);
    return new WeakReference<>(parsed);
  }

  /** Returns how often this process has parsed a registered schema. */
  public static long parseCount() {
    return CompiledSchemas.missCount();
  }

  /** Returns the registry with one more version. */
  public static SchemaRegistry with(SchemaRegistry registry, int id, String avro) {
    return registry.apply(registry.revision(), addVersion(id, avro)).orElseThrow();
  }
}
