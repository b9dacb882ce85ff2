package io.ottla.http.wire.connection;

import io.ottla.platform.memory.MemoryReservation;

/**
 * The memory of one request's line and headers. It counts their bytes plus the objects that Jetty
 * allocates per header, which are far larger than a short line. Thread-safe.
 *
 * <p>A head of typical size needs no instance, because the connection limit bounds their total. A
 * larger one occupies {@link UnauthenticatedMemory} until its request is authenticated.
 */
public final class HeadMemory implements AutoCloseable {
  /** The size up to which a head reserves no memory. */
  public static final int UNTRACKED_BYTES = 8 * 1024;

  /** The heap overhead per header: its field, two strings and their arrays. */
  private static final int HEADER_OVERHEAD_BYTES = 128;

  private final UnauthenticatedMemory.Holder holder;
  private final MemoryReservation reservation;

  /**
   * Creates an instance without memory.
   *
   * @param disconnect called if the client is disconnected in favor of a newer one
   */
  public HeadMemory(UnauthenticatedMemory memory, Runnable disconnect) {
    this.holder = memory.newHolder(disconnect);
    this.reservation = new MemoryReservation(holder.pool());
  }

  /** Returns the heap that a head of this length and number of headers occupies. */
  public static long sizeBytes(long lengthBytes, int headers) {
    return lengthBytes + (long) HEADER_OVERHEAD_BYTES * headers;
  }

  /**
   * Grows the reservation to the given size. Blocks for up to {@link
   * UnauthenticatedMemory#TIMEOUT}.
   *
   * @return false if there is not enough memory
   */
  public boolean ensureReserved(long bytes) {
    holder.beginTransfer();
    return reservation.ensureReserved(bytes, UnauthenticatedMemory.TIMEOUT);
  }

  /** Moves the memory to another reservation. Returns false if that cannot grow. */
  public boolean moveTo(MemoryReservation target) {
    long bytes = reservation.reservedBytes();
    close();
    return target.tryReserve(bytes);
  }

  @Override
  public void close() {
    holder.endTransfer();
    reservation.close();
  }
}
