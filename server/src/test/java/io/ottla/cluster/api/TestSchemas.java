package io.ottla.cluster.api;

import io.ottla.security.authorization.Owner;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaChange;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaRegistry;
import java.util.List;
import java.util.Optional;

/** Avro schemas for tests that have no server. */
public final class TestSchemas {
  private TestSchemas() {}

  /**
   * Returns the change that adds a version to the subject of topic {@code t}. Its number is its id.
   */
  public static SchemaChange addVersion(int id, String avro) {
    var definition =
        new SchemaDefinition("AVRO", avro.replace('\'', '"'), List.of(), Optional.empty());
    return new SchemaChange.AddVersion(
        "t-value", id, new RegisteredSchema(id, avro, definition), Owner.ANONYMOUS);
  }

  /** Returns the registry with one more version. */
  public static SchemaRegistry with(SchemaRegistry registry, int id, String avro) {
    return registry.apply(registry.revision(), addVersion(id, avro)).orElseThrow();
  }
}
