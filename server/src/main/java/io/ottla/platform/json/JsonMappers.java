package io.ottla.platform.json;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.InjectableValues;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.PropertyNamingStrategy;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.json.JsonMapper;

/** The Jackson configuration that disk formats and inter-node messages share. Thread-safe. */
public final class JsonMappers {
  private JsonMappers() {}

  /**
   * Returns a builder for mappers that serialize only the components of a record, never helper
   * methods such as {@code isEmpty()}.
   *
   * <p>A component that may be absent selects its default with {@code @JacksonInject}: {@code
   * "false"}, {@code "zero"}, {@code "empty_map"}, or {@code "none"} for an empty list.
   */
  public static JsonMapper.Builder forRecords() {
    return JsonMapper.builder()
        .enable(MapperFeature.INFER_RECORD_GETTERS_FROM_COMPONENTS_ONLY)
        .injectableValues(
            new InjectableValues.Std()
                // A record can use each id only once.
                .addValue("empty_optional", Optional.empty())
                .addValue("absent", Optional.empty())
                .addValue("empty_list", List.of())
                .addValue("false", false)
                .addValue("empty_map", Map.of())
                .addValue("none", List.of())
                .addValue("no_backup", Optional.empty())
                .addValue("no_elements", List.of())
                .addValue("zero_offset", 0)
                .addValue("zero", 0));
  }

  /**
   * Returns a builder like {@link #forRecords} whose mappers fail to write a record unless every
   * component has a {@code @JsonProperty} name. A Java name therefore cannot become part of a disk
   * format.
   */
  public static JsonMapper.Builder forPersistedRecords() {
    return forRecords().propertyNamingStrategy(new ExplicitNamesOnly());
  }

  /** Jackson consults the naming strategy only for properties without an explicit name. */
  private static final class ExplicitNamesOnly extends PropertyNamingStrategy {
    private static final long serialVersionUID = 1L;

    @Override
    public String nameForGetterMethod(
        MapperConfig<?> config, AnnotatedMethod accessor, String javaName) {
      if (accessor.getDeclaringClass().isRecord()) {
        throw new IllegalStateException("persisted property needs @JsonProperty: " + javaName);
      }
      return javaName; // Jackson also introspects collections and enums.
    }
  }
}
