package io.ottla.platform.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonValue;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/**
 * Pins the names of all persisted records, cases and enum constants. The golden file contains no
 * Java name, so a rename must leave it unchanged.
 */
class PersistedJsonTest {
  private static final JsonMapper JSON =
      JsonMappers.forPersistedRecords().addModule(JsonWithBuffers.module()).build();

  record ImplicitlyNamed(int count) {}

  record WithHelpers(
      @JsonProperty("z") boolean open,
      @JsonProperty("is_a") boolean isFull,
      @JsonProperty("count") int count) {
    public boolean isOpen() {
      return !open;
    }

    public boolean isEmpty() {
      return count == 0;
    }

    public int getCount() {
      return -count;
    }
  }

  @Test
  void componentWithoutExplicitNameCannotBePersisted() {
    assertThatThrownBy(() -> JSON.writeValueAsString(new ImplicitlyNamed(1)))
        .hasMessageContaining("needs @JsonProperty: count");
  }

  @Test
  void javaNamesAndHelperMethodsDoNotAffectTheBytes() {
    assertThat(JSON.writeValueAsString(new WithHelpers(true, true, 1)))
        .isEqualTo("{\"z\":true,\"is_a\":true,\"count\":1}");
  }

  @Test
  void everyPersistedTypeHasExplicitNamesAndAGoldenSample() throws Exception {
    List<String> samples = new ArrayList<>();
    for (Class<?> type : persistedTypes()) {
      if (type.isEnum()) {
        boolean hasJsonValue =
            Stream.of(type.getMethods())
                .anyMatch(method -> method.isAnnotationPresent(JsonValue.class));
        assertThat(type.getFields())
            .filteredOn(Field::isEnumConstant)
            .allMatch(
                constant -> hasJsonValue || constant.isAnnotationPresent(JsonProperty.class),
                "has an explicit name");
        samples.add(JSON.writeValueAsString(type.getEnumConstants()));
      } else if (type.isRecord()) {
        Object sample = JsonSamples.sample(type);
        byte[] bytes = JsonWithBuffers.write(JSON.writer(), new byte[0], sample);
        assertThat(
                JsonWithBuffers.read(
                    JSON.readerFor(declaredType(type)), ByteBuffer.wrap(bytes), true))
            .isEqualTo(sample);
        samples.add(new String(bytes, Integer.BYTES, bytes.length - Integer.BYTES, UTF_8));
      } else if (type.isInterface() && type.isSealed()) {
        assertThat(type.getAnnotation(JsonTypeInfo.class).use()).isEqualTo(JsonTypeInfo.Id.NAME);
        assertThat(type.getPermittedSubclasses())
            .allMatch(
                subtype -> subtype.isAnnotationPresent(JsonTypeName.class), "has @JsonTypeName");
      }
    }
    Collections.sort(samples);
    Golden golden = Golden.named("persisted-json");
    golden.add(
        "one sample of each record, and the constants of each enum", String.join("\n", samples));
    golden.verify();
  }

  /** The mappers persist only records with explicit names, so those records are the roots. */
  private static Set<Class<?>> persistedTypes() throws IOException, ClassNotFoundException {
    Set<Class<?>> types = new HashSet<>();
    for (Class<?> type : JsonSamples.serverClasses()) {
      if (type.isRecord()
          && !type.getName().startsWith("io.ottla.http.")
          && Arrays.stream(type.getDeclaredFields())
              .anyMatch(field -> field.isAnnotationPresent(JsonProperty.class))) {
        JsonSamples.collectReachable(JSON.constructType(declaredType(type)), types);
      }
    }
    return types;
  }

  /** Returns the polymorphic interface of which a record is a case, or else the record itself. */
  private static Class<?> declaredType(Class<?> type) {
    for (Class<?> parent : type.getInterfaces()) {
      if (parent.isAnnotationPresent(JsonTypeInfo.class)) {
        return parent;
      }
    }
    return type;
  }
}
