package io.ottla.torture.clock;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.jspecify.annotations.Nullable;

/**
 * A wall clock that is offset by the number of milliseconds stored in a file. The file is reread at
 * most every 20 ms. Thread-safe.
 */
public final class ShiftedClock extends Clock {
  static final String LOG_PREFIX = "the wall clock is shifted: millis=";

  private static final long RELOAD_INTERVAL_NANOS = 20_000_000;
  private static volatile @Nullable Path shiftFile;
  private static volatile long shiftMs;
  private static volatile long lastReloadNanos = System.nanoTime() - RELOAD_INTERVAL_NANOS;

  private ShiftedClock() {}

  static void setShiftFile(Path path) {
    shiftFile = path;
  }

  /** Replaces {@link Clock#systemUTC}. */
  public static Clock systemUTC() {
    return new ShiftedClock();
  }

  /** Replaces {@link Instant#now}. */
  public static Instant now() {
    return Instant.ofEpochMilli(currentTimeMillis());
  }

  /** Replaces {@link System#currentTimeMillis}. */
  public static long currentTimeMillis() {
    long nanos = System.nanoTime();
    if (nanos - lastReloadNanos >= RELOAD_INTERVAL_NANOS) {
      lastReloadNanos = nanos;
      reloadShift();
    }
    return System.currentTimeMillis() + shiftMs;
  }

  private static void reloadShift() {
    try {
      String text = Files.readString(shiftFile).strip();
      long newShiftMs = text.isEmpty() ? shiftMs : Long.parseLong(text);
      if (newShiftMs != shiftMs) {
        shiftMs = newShiftMs;
        System.out.println(LOG_PREFIX + newShiftMs);
      }
    } catch (IOException e) {
      // Keep the current shift and retry at the next reload.
    }
  }

  @Override
  public long millis() {
    return currentTimeMillis();
  }

  @Override
  public Instant instant() {
    return now();
  }

  @Override
  public ZoneId getZone() {
    return ZoneOffset.UTC;
  }

  @Override
  public Clock withZone(ZoneId zone) {
    return this;
  }
}
