package io.ottla.platform.json;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationContext;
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
   * <p>A component that may be absent is annotated with {@code @JacksonInject}, with its own name
   * as the id, because Jackson needs distinct ids. It then defaults to zero, false or empty.
   */
  public static JsonMapper.Builder forRecords() {
    return forRecords(new JsonFactory());
  }

  private static JsonMapper.Builder forRecords(JsonFactory factory) {
    return JsonMapper.builder(factory)
        .enable(MapperFeature.INFER_RECORD_GETTERS_FROM_COMPONENTS_ONLY)
        .injectableValues(new DefaultsByType());
  }

  /**
   * Returns a builder like {@link #forRecords} whose mappers fail to write a record unless every
   * component has a {@code @JsonProperty} name. A Java name therefore cannot become part of a disk
   * format.
   */
  public static JsonMapper.Builder forPersistedRecords() {
    return forPersistedRecords(new JsonFactory());
  }

  /** Like {@link #forPersistedRecords()}, with the parser limits of a factory. */
  public static JsonMapper.Builder forPersistedRecords(JsonFactory factory) {
    return forRecords(factory).propertyNamingStrategy(new ExplicitNamesOnly());
  }

  private static final class DefaultsByType extends InjectableValues {
    private static final Map<Class<?>, Object> DEFAULTS =
        Map.ofEntries(
            Map.entry(boolean.class, false),
            Map.entry(int.class, 0),
            Map.entry(long.class, 0L),
            Map.entry(Optional.class, Optional.empty()),
            Map.entry(List.class, List.of()),
            Map.entry(Map.class, Map.of()));

    @Override
    public Object findInjectableValue(
        DeserializationContext context,
        Object id,
        BeanProperty property,
        Object bean,
        Boolean optional,
        Boolean useInput) {
      return Objects.requireNonNull(
          DEFAULTS.get(property.getType().getRawClass()), () -> "no default for the type of " + id);
    }

    @Override
    public InjectableValues snapshot() {
      return this;
    }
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
