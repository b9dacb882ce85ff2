package io.ottla.platform.codec;

import io.ottla.platform.memory.HeapLimit;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * What a decoder charges to the {@link HeapLimit} for each element of a list or map, including the
 * objects that will be created from it. Default: {@link HeapLimit#LIST_ELEMENT_BYTES} or {@link
 * HeapLimit#MAP_ENTRY_BYTES}. Not part of the format.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface HeapBytes {
  int value();
}
