package io.ottla.cluster.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.ottla.platform.json.JsonSamples;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.TopicPartition;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import tools.jackson.databind.JavaType;

/**
 * Builds a large message of any type: every optional is present, numbers have the most digits, and
 * strings, buffers and collections have the given sizes. Immutable.
 *
 * @param counts the number of elements in each collection, by nesting depth
 */
record MessageShape(int textChars, int bufferBytes, List<Long> counts) {
  /** The maximum length of a topic or group name. */
  private static final int NAME_CHARS = 249;

  /** Returns a shape without buffers, whose strings are names. */
  static MessageShape of(long... counts) {
    return new MessageShape(NAME_CHARS, 0, LongStream.of(counts).boxed().toList());
  }

  MessageShape withText(int chars) {
    return new MessageShape(chars, bufferBytes, counts);
  }

  /** Sets the size of buffers outside collections, and the heap size of consumer groups. */
  MessageShape withBuffers(long bytes) {
    return new MessageShape(textChars, Math.toIntExact(bytes), counts);
  }

  /** Returns a shape that fits the same types, but builds tiny values. */
  MessageShape minimal() {
    return new MessageShape(1, Math.min(1, bufferBytes), Collections.nCopies(counts.size(), 1L));
  }

  /**
   * Builds a value. Fails if it contains a collection or buffer for which this shape has no size.
   */
  Object build(Type type) throws ReflectiveOperationException {
    return build(JsonSamples.TYPES.constructType(type), 0, 0);
  }

  private Object build(JavaType type, int depth, int index) throws ReflectiveOperationException {
    Class<?> raw = type.getRawClass();
    if (raw == Optional.class) {
      return Optional.of(build(type.containedType(0), depth, index));
    }
    if (type.isContainerType()) {
      return buildCollection(type, depth);
    }
    if (raw.isRecord()) {
      return buildRecord(type, depth, index);
    }
    if (raw.isEnum()) {
      return raw.getEnumConstants()[index % raw.getEnumConstants().length];
    }
    if (raw.isInterface() && raw.isSealed()) {
      return build(JsonSamples.TYPES.constructType(raw.getPermittedSubclasses()[0]), depth, index);
    }
    return switch (JsonSamples.sample(type)) {
      case Integer _ -> Integer.MAX_VALUE - index;
      case Long _ -> Long.MAX_VALUE - index;
      case UUID _ -> new UUID(1, index);
      case String _ -> (index + "x".repeat(textChars)).substring(0, textChars);
      case GroupTable _ -> groups(1, bufferBytes);
      case ByteBuffer _ -> {
        assertThat(bufferBytes).as("size of a buffer").isPositive();
        yield ByteBuffer.allocate(depth == 0 ? bufferBytes : textChars);
      }
      case Object fixedSize -> fixedSize;
    };
  }

  private Object buildCollection(JavaType type, int depth) throws ReflectiveOperationException {
    assertThat(counts).as("element counts, for %s", type).hasSizeGreaterThan(depth);
    List<Object> elements = new ArrayList<>();
    for (int i = 0; i < counts.get(depth); i++) {
      elements.add(build(type.containedType(0), depth + 1, i));
    }
    if (type.isMapLikeType()) {
      Object value = build(type.containedType(1), depth + 1, 0);
      Map<Object, Object> map = new TreeMap<>();
      elements.forEach(key -> map.put(key, value));
      return map;
    }
    if (type.hasRawClass(SortedSet.class)) {
      return new TreeSet<>(elements);
    }
    return type.hasRawClass(Set.class) ? new HashSet<>(elements) : elements;
  }

  private Object buildRecord(JavaType generic, int depth, int index)
      throws ReflectiveOperationException {
    Class<?> type = generic.getRawClass();
    RecordComponent[] components = type.getRecordComponents();
    Object[] arguments = new Object[components.length];
    for (int i = 0; i < components.length; i++) {
      arguments[i] = build(JsonSamples.typeOf(components[i], generic), depth, index);
    }
    var constructor =
        type.getDeclaredConstructor(
            Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
    constructor.setAccessible(true);
    try {
      return constructor.newInstance(arguments);
    } catch (InvocationTargetException e) {
      return JsonSamples.sample(type); // The record only accepts small values.
    }
  }

  /**
   * Returns consumer groups of about the given heap size each, whose commits need the most
   * escaping.
   */
  static GroupTable groups(int count, long heapBytes) {
    String metadata = "\1".repeat(4096);
    var offset = new CommittedOffset("t", 1, 1, false, metadata, 1, 1);
    long commits = Math.ceilDiv(heapBytes, GroupSize.COMMIT_BYTES + 2L * metadata.length());
    List<GroupTable.KeyValue> records = new ArrayList<>();
    for (int i = 0; i < count * commits; i++) {
      var record =
          new GroupRecord.OffsetSet("g" + i % count, new TopicPartition(new UUID(1, 1), i), offset);
      records.add(
          new GroupTable.KeyValue(
              GroupRecordJson.key(record), GroupRecordJson.value(record).orElseThrow()));
    }
    GroupTable table = new GroupTable();
    assertThatCode(() -> table.apply(records)).doesNotThrowAnyException();
    return table;
  }
}
