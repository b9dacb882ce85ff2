package io.ottla.platform.codec;

import io.ottla.platform.memory.HeapLimit;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives binary formats from the declarations of records. The codecs are immutable.
 *
 * <h2>Format</h2>
 *
 * <pre>{@code
 * record              its components, in order                              big-endian
 * sealed interface    byte Kind | record
 * enum                byte ordinal
 * List                int count | count × element
 * Map, SortedMap      int count | count × (key | value), in ascending order of the keys
 * Optional            boolean isPresent | value, if present
 * ByteBuffer, byte[]  int length | bytes
 * String              as in DataOutput.writeUTF: at most 65,535 bytes
 * UUID                long msb | long lsb
 * boolean             byte 0 or 1
 * short, int, long    2, 4 or 8 bytes
 * }</pre>
 *
 * Equal values have equal bytes. No value may be null. There is neither a version nor a checksum,
 * which the enclosing file or frame provides.
 *
 * <p>The order of components and enum constants is part of the format. Keep each codec in a static
 * final field, where {@code DerivedFormatsTest} finds it and pins its {@link BinaryCodec#layout},
 * and where the fuzzer finds it too.
 *
 * <h2>Untrusted input</h2>
 *
 * A count or length cannot exceed the number of remaining bytes, and a count is charged to the
 * {@link HeapLimit} before its elements are read; see {@link HeapBytes}. A type cannot contain
 * itself, so the input does not control the depth of the recursion. A record checks its components
 * in its constructor. Any malformed input causes a {@link CorruptEntryException}.
 *
 * <h2>Cost</h2>
 *
 * Each component takes a reflective call. A type that occurs once per event therefore has a
 * hand-written codec, from {@link BinaryCodec#of}.
 */
public final class RecordCodecs {
  private final Map<Class<?>, BinaryCodec<?>> handWritten = new HashMap<>();

  /** The records whose components are being derived. */
  private final Set<Class<?>> enclosing = new HashSet<>();

  private RecordCodecs(BinaryCodec<?>... codecs) {
    StandardCodecs.ALL.forEach(codec -> handWritten.put(codec.type(), codec));
    Stream.of(codecs).forEach(codec -> handWritten.put(codec.type(), codec));
  }

  /**
   * Derives the format of a record or sealed interface, which need not be public.
   *
   * @param handWritten the formats to use wherever their types occur. Each writes at least one byte
   * @throws IllegalArgumentException if the type contains one that has no format
   */
  public static <T> BinaryCodec<T> of(Class<T> type, BinaryCodec<?>... handWritten) {
    return cast(new RecordCodecs(handWritten).derive(type, null));
  }

  /**
   * Derives the format of a list.
   *
   * @param heapBytes see {@link HeapBytes}
   */
  public static <T> BinaryCodec<List<T>> listOf(Class<T> element, int heapBytes) {
    return cast(ofList(cast(of(element)), heapBytes));
  }

  /** Derives the format of a list of small elements. */
  public static <T> BinaryCodec<List<T>> listOf(Class<T> element) {
    return listOf(element, HeapLimit.LIST_ELEMENT_BYTES);
  }

  /** Derives the format of a map of small values. */
  public static <K extends Comparable<K>, V> BinaryCodec<Map<K, V>> mapOf(
      Class<K> key, Class<V> value) {
    return cast(ofMap(cast(of(key)), cast(of(value)), HeapLimit.MAP_ENTRY_BYTES));
  }

  @SuppressWarnings("unchecked") // a value is only passed to the codec of its declared type
  private static <T> BinaryCodec<T> cast(BinaryCodec<?> codec) {
    return (BinaryCodec<T>) codec;
  }

  private BinaryCodec<Object> derive(Type type, @Nullable HeapBytes charge) {
    return cast(
        switch (type) {
          case Class<?> known when handWritten.containsKey(known) -> handWritten.get(known);
          case Class<?> record when record.isRecord() -> ofRecord(record);
          case Class<?> constants when constants.isEnum() -> ofEnum(constants);
          case Class<?> cases when cases.isSealed() -> ofCases(cases);
          case ParameterizedType optional when optional.getRawType() == Optional.class ->
              ofOptional(argument(optional, 0));
          case ParameterizedType list when list.getRawType() == List.class ->
              ofList(
                  argument(list, 0),
                  charge == null ? HeapLimit.LIST_ELEMENT_BYTES : charge.value());
          case ParameterizedType map
              when map.getRawType() == Map.class || map.getRawType() == SortedMap.class ->
              ofMap(
                  argument(map, 0),
                  argument(map, 1),
                  charge == null ? HeapLimit.MAP_ENTRY_BYTES : charge.value());
          default -> throw new IllegalArgumentException("no binary format for " + type);
        });
  }

  /** Each element must take a byte, because the number of bytes bounds the number of elements. */
  private BinaryCodec<Object> argument(ParameterizedType type, int index) {
    Type argument = type.getActualTypeArguments()[index];
    BinaryCodec<Object> codec = derive(argument, null);
    if (argument instanceof Class<?> element && isEmptyRecord(element)) {
      throw new IllegalArgumentException("the elements have no bytes: " + type);
    }
    return codec;
  }

  private static boolean isEmptyRecord(Class<?> type) {
    return type.isRecord()
        && Stream.of(type.getRecordComponents()).allMatch(part -> isEmptyRecord(part.getType()));
  }

  private record Component(Method accessor, BinaryCodec<Object> codec) {}

  private BinaryCodec<Object> ofRecord(Class<?> type) {
    if (!enclosing.add(type)) {
      throw new IllegalArgumentException("the record contains itself: " + type);
    }
    RecordComponent[] declared = type.getRecordComponents();
    Component[] components = new Component[declared.length];
    var layout = new StringBuilder();
    for (int i = 0; i < declared.length; i++) {
      var codec = derive(declared[i].getGenericType(), declared[i].getAnnotation(HeapBytes.class));
      components[i] = new Component(declared[i].getAccessor(), codec);
      components[i].accessor.setAccessible(true);
      layout.append(declared[i].getName()).append(": ").append(codec.layout()).append('\n');
    }
    enclosing.remove(type);
    Constructor<?> constructor = canonicalConstructor(type);
    return new BinaryCodec<>(
        type,
        block(type, layout),
        (value, out) -> write(value, components, out),
        in -> read(constructor, components, in));
  }

  private static String block(Class<?> type, StringBuilder lines) {
    return type.getSimpleName() + " {\n" + lines.toString().indent(2) + "}";
  }

  private static Constructor<?> canonicalConstructor(Class<?> type) {
    var parameters = Stream.of(type.getRecordComponents()).map(RecordComponent::getType);
    try {
      Constructor<?> constructor = type.getDeclaredConstructor(parameters.toArray(Class<?>[]::new));
      constructor.setAccessible(true);
      return constructor;
    } catch (NoSuchMethodException e) {
      throw unchecked(e);
    }
  }

  private static void write(Object record, Component[] components, BinaryWriter out) {
    try {
      for (Component component : components) {
        component.codec.write(component.accessor.invoke(record), out);
      }
    } catch (ReflectiveOperationException e) {
      throw unchecked(e);
    }
  }

  private static Object read(Constructor<?> constructor, Component[] components, ByteBuffer in)
      throws CorruptEntryException {
    Object[] arguments = new Object[components.length];
    for (int i = 0; i < arguments.length; i++) {
      arguments[i] = components[i].codec.read(in);
    }
    try {
      return constructor.newInstance(arguments);
    } catch (ReflectiveOperationException e) {
      throw unchecked(e);
    }
  }

  /** Returns what a constructor or accessor has thrown, as if it had been called directly. */
  private static RuntimeException unchecked(ReflectiveOperationException failure) {
    if (failure.getCause() instanceof Error error) {
      throw error;
    }
    return failure.getCause() instanceof RuntimeException cause
        ? cause
        : new IllegalStateException("cannot access a record", failure);
  }

  private record Case(byte kind, BinaryCodec<Object> codec) {}

  private BinaryCodec<Object> ofCases(Class<?> type) {
    Map<Class<?>, Case> byClass = new HashMap<>();
    SortedMap<Byte, BinaryCodec<Object>> byKind = new TreeMap<>();
    for (Class<?> record : casesOf(type).distinct().toList()) {
      Kind kind = record.getAnnotation(Kind.class);
      BinaryCodec<Object> codec = derive(record, null);
      if (kind == null || byKind.put(kind.value(), codec) != null) {
        throw new IllegalArgumentException("the case needs a unique @Kind: " + record);
      }
      byClass.put(record, new Case(kind.value(), codec));
    }
    var layout = new StringBuilder();
    byKind.forEach((kind, codec) -> layout.append(kind + " = " + codec.layout() + "\n"));
    return new BinaryCodec<>(
        type,
        block(type, layout),
        (value, out) -> {
          Case selected = Objects.requireNonNull(byClass.get(value.getClass()));
          selected.codec.write(value, out.putByte(selected.kind));
        },
        in -> {
          byte kind = in.get();
          BinaryCodec<Object> codec = byKind.get(kind);
          if (codec == null) {
            throw new IllegalArgumentException("unknown kind: kind=" + kind);
          }
          return codec.read(in);
        });
  }

  private static Stream<Class<?>> casesOf(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(RecordCodecs::casesOf)
        : Stream.of(type);
  }

  @SuppressWarnings("EnumOrdinal") // the layout pins the order
  private static BinaryCodec<Enum<?>> ofEnum(Class<?> type) {
    Enum<?>[] constants = (Enum<?>[]) type.getEnumConstants();
    return new BinaryCodec<>(
        type,
        type.getSimpleName() + " " + Stream.of(constants).map(Enum::name).toList(),
        (value, out) -> out.putByte(value.ordinal()),
        in -> {
          int ordinal = Byte.toUnsignedInt(in.get());
          if (ordinal >= constants.length) {
            throw new IllegalArgumentException("unknown constant: ordinal=" + ordinal);
          }
          return constants[ordinal];
        });
  }

  private static BinaryCodec<Optional<Object>> ofOptional(BinaryCodec<Object> element) {
    return new BinaryCodec<>(
        Optional.class,
        "Optional of " + element.layout(),
        (value, out) -> {
          out.putBoolean(value.isPresent());
          value.ifPresent(present -> element.write(present, out));
        },
        in -> in.get() == 0 ? Optional.empty() : Optional.of(element.read(in)));
  }

  private static BinaryCodec<List<Object>> ofList(BinaryCodec<Object> element, int heapBytes) {
    return new BinaryCodec<>(
        List.class,
        "List of " + element.layout(),
        (list, out) -> {
          out.putInt(list.size());
          list.forEach(each -> element.write(each, out));
        },
        in -> {
          List<Object> list = new ArrayList<>();
          for (int left = StandardCodecs.readCount(in, heapBytes); left > 0; left--) {
            list.add(element.read(in));
          }
          return List.copyOf(list);
        });
  }

  private static BinaryCodec<Map<Object, Object>> ofMap(
      BinaryCodec<Object> keys, BinaryCodec<Object> values, int heapBytes) {
    if (!Comparable.class.isAssignableFrom(keys.type())) {
      throw new IllegalArgumentException("the keys have no order: " + keys.type());
    }
    return new BinaryCodec<>(
        Map.class,
        "Map from " + keys.layout() + " to " + values.layout(),
        (map, out) -> {
          out.putInt(map.size());
          for (Map.Entry<Object, Object> entry : new TreeMap<>(map).entrySet()) {
            keys.write(entry.getKey(), out);
            values.write(entry.getValue(), out);
          }
        },
        in -> {
          TreeMap<Object, Object> map = new TreeMap<>();
          for (int left = StandardCodecs.readCount(in, heapBytes); left > 0; left--) {
            Object key = keys.read(in);
            if (map.ceilingKey(key) != null) {
              throw new IllegalArgumentException("the keys are not ascending: key=" + key);
            }
            map.put(key, values.read(in));
          }
          return Collections.unmodifiableSortedMap(map);
        });
  }
}
