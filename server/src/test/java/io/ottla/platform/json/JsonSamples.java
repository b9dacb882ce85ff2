package io.ottla.platform.json;

import io.ottla.state.group.model.GroupTable;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.KeyDigests;
import java.io.File;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.type.TypeFactory;

/**
 * Finds serialized types and builds sample values by reflection, so that a new case, field or enum
 * constant changes a golden file. Sample values never depend on Java names.
 */
public final class JsonSamples {
  public static final TypeFactory TYPES = TypeFactory.createDefaultInstance();

  /** Values that the constructors of all serialized records accept. */
  private static final List<Object> FIXED_VALUES =
      List.of(
          1,
          1L,
          (short) 1,
          1.5,
          true,
          "text",
          new UUID(1, 2),
          Instant.EPOCH,
          Path.of("/file"),
          OptionalInt.of(1),
          OptionalLong.of(1),
          ByteBuffer.wrap(new byte[] {'r', 'a', 'w'}),
          new GroupTable(),
          KeyDigests.of(new UUID(1, 2), List.of(new byte[] {1})),
          TopicConfig.defaults(1)
              .withRetentionBytes(1 << 30)
              .withSegmentBytes(1 << 24)
              .withCompression(Compression.LZ4)
              .withMaxRecordBytes(1 << 16));

  private JsonSamples() {}

  /** Returns all production classes of the server, including nested ones. */
  public static List<Class<?>> serverClasses() throws IOException, ClassNotFoundException {
    Path root = Path.of("src/main/java");
    List<Class<?>> classes = new ArrayList<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.toList()) {
        String name = root.relativize(file).toString().replace(File.separatorChar, '.');
        if (name.endsWith(".java") && !name.endsWith("-info.java")) {
          Class<?> type =
              Class.forName(
                  name.substring(0, name.lastIndexOf('.')),
                  false,
                  JsonSamples.class.getClassLoader());
          classes.addAll(List.of(type.getNestMembers()));
        }
      }
    }
    return classes;
  }

  /** Adds every class that can occur in a value of this type. */
  public static void collectReachable(JavaType type, Set<Class<?>> reachable) {
    type.getBindings()
        .getTypeParameters()
        .forEach(argument -> collectReachable(argument, reachable));
    Class<?> raw = type.getRawClass();
    if (!reachable.add(raw)) {
      return;
    }
    if (raw.isRecord()) {
      for (RecordComponent component : raw.getRecordComponents()) {
        collectReachable(TYPES.constructType(component.getGenericType()), reachable);
      }
    } else if (raw.isInterface() && raw.isSealed()) {
      for (Class<?> subtype : raw.getPermittedSubclasses()) {
        collectReachable(TYPES.constructType(subtype), reachable);
      }
    }
  }

  /** Returns a value in which every optional is present and every collection has one element. */
  public static Object sample(Type genericType) throws ReflectiveOperationException {
    JavaType type = TYPES.constructType(genericType);
    Class<?> raw = MethodType.methodType(type.getRawClass()).wrap().returnType();
    for (Object value : FIXED_VALUES) {
      if (raw.isInstance(value)) {
        return value;
      }
    }
    if (raw.isEnum()) {
      return raw.getEnumConstants()[0];
    }
    if (raw.isRecord()) {
      return sampleRecord(type);
    }
    if (raw.isSealed()) {
      return sample(raw.getPermittedSubclasses()[0]);
    }
    if (type.containedTypeCount() == 0) {
      throw new AssertionError("no sample value for " + type);
    }
    Object element = sample(type.containedType(0));
    if (type.isMapLikeType()) {
      return new TreeMap<>(Map.of(element, sample(type.containedType(1))));
    }
    if (raw == Optional.class) {
      return Optional.of(element);
    }
    if (raw == SortedSet.class) {
      return new TreeSet<>(Set.of(element));
    }
    return raw == Set.class ? Set.of(element) : List.of(element);
  }

  /** Returns the type of a component, with the type arguments of its record filled in. */
  public static JavaType typeOf(RecordComponent component, JavaType record) {
    return TYPES.resolveMemberType(component.getGenericType(), record.getBindings());
  }

  private static Object sampleRecord(JavaType generic) throws ReflectiveOperationException {
    Class<?> type = generic.getRawClass();
    RecordComponent[] components = type.getRecordComponents();
    Class<?>[] parameters = new Class<?>[components.length];
    Object[] arguments = new Object[components.length];
    for (int i = 0; i < components.length; i++) {
      parameters[i] = components[i].getType();
      arguments[i] = sample(typeOf(components[i], generic));
    }
    Constructor<?> constructor = type.getDeclaredConstructor(parameters);
    constructor.setAccessible(true);
    return constructor.newInstance(arguments);
  }
}
