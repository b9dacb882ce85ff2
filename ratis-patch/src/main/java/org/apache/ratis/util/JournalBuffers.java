package org.apache.ratis.util;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * Allocates the write buffers of journals with the C library. Thread-safe.
 *
 * <p>A buffer must fit the largest entry, but usually only its first pages are written. The others
 * then occupy no memory. {@link ByteBuffer#allocateDirect} would write zeros to all of them.
 */
@SuppressWarnings("restricted") // the launcher enables native access
public final class JournalBuffers {
  private static final MethodHandle MALLOC =
      function("malloc", FunctionDescriptor.of(ADDRESS, JAVA_LONG));
  private static final MethodHandle FREE = function("free", FunctionDescriptor.ofVoid(ADDRESS));
  private static final Map<ByteBuffer, MemorySegment> ALLOCATED =
      Collections.synchronizedMap(new IdentityHashMap<>());

  private JournalBuffers() {}

  private static MethodHandle function(String name, FunctionDescriptor type) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type);
  }

  /**
   * Returns a direct buffer with undefined content, which only {@link #free} releases.
   *
   * @throws OutOfMemoryError if the C library has no memory
   */
  public static ByteBuffer allocate(int sizeBytes) {
    MemorySegment address;
    try {
      address = (MemorySegment) MALLOC.invokeExact((long) sizeBytes);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call malloc", e);
    }
    if (address.equals(MemorySegment.NULL)) {
      throw new OutOfMemoryError("no memory for a journal's buffer: sizeBytes=" + sizeBytes);
    }
    ByteBuffer buffer = address.reinterpret(sizeBytes).asByteBuffer();
    ALLOCATED.put(buffer, address);
    return buffer;
  }

  /** Releases a buffer, which must not be used afterwards. A repeated call has no effect. */
  public static void free(ByteBuffer buffer) {
    MemorySegment address = ALLOCATED.remove(buffer);
    if (address != null) {
      try {
        FREE.invokeExact(address);
      } catch (Throwable e) {
        throw new IllegalStateException("cannot call free", e);
      }
    }
  }
}
