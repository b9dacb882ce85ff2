package io.ottla.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.content.schema.ParsedSchema;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaRegistry;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CompiledSchemasTest {
  private static final RegisteredSchema REFERRER =
      new RegisteredSchema(
          2,
          "fingerprint",
          new SchemaDefinition(
              "AVRO",
              "[\"E\"]",
              List.of(new SchemaDefinition.Reference("E", "t-value", 1)),
              Optional.empty()));

  @Test
  void cachedSchemaIsNotUsedWithOtherReferences() {
    assertThat(referringTo("FIRST").normalForm()).contains("FIRST");
    assertThat(referringTo("SECOND").normalForm()).contains("SECOND");
  }

  private static ParsedSchema referringTo(String symbol) {
    SchemaRegistry registry =
        TestSchemas.with(
            SchemaRegistry.EMPTY, 1, "{'type':'enum','name':'E','symbols':['" + symbol + "']}");
    return CompiledSchemas.get(registry, REFERRER);
  }
}
