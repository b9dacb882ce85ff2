package io.ottla.http.wire.response;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;

/**
 * Tells how many of the bytes that were sent to a client on this machine are not read yet. Linux
 * lists both ends of such a connection in its tables, with the bytes that wait there.
 *
 * <pre>{@code
 * sl  local_address rem_address   st tx_queue rx_queue …
 *  7: 0100007F:1F90 0100007F:D2A4 01 00000000:00000000 …     our end, and below it the client's
 *  8: 0100007F:D2A4 0100007F:1F90 01 00000000:0000012C …     300 bytes are there and not read
 * }</pre>
 *
 * Nothing is known about clients elsewhere, or on other systems. A look costs about a microsecond
 * per connection of the machine, and serves all callers. The pause after a look is fifty times as
 * long as the look, but at most a second. Thread-safe; nobody waits for another thread's look.
 */
final class SocketQueues {
  private static final int LOOK_PAUSE_FACTOR = 50;
  private static final long LONGEST_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();
  private static final int LOCAL = 1;
  private static final int REMOTE = 2;
  private static final int QUEUES = 4;
  private static final int HEX = 16;
  private static final String MAPPED_V4 = "0000000000000000FFFF0000";

  private final Path tables;
  private final AtomicBoolean looking = new AtomicBoolean();
  private volatile SocketTables last =
      new SocketTables(System.nanoTime(), System.nanoTime(), Map.of(), Map.of());

  /**
   * The contents of the tables at one time.
   *
   * @param nextNanos the time from which on the tables may be read again
   * @param underWay the bytes that the other end has not confirmed, by both ends, the sender's
   *     first
   * @param unread the bytes that have arrived and are not read, by both ends, the reader's first
   */
  private record SocketTables(
      long beganNanos, long nextNanos, Map<String, Long> underWay, Map<String, Long> unread) {}

  SocketQueues() {
    this(Path.of("/proc/net"));
  }

  /**
   * Creates an instance that reads other tables.
   *
   * @param tables the directory of {@code tcp} and {@code tcp6}
   */
  SocketQueues(Path tables) {
    this.tables = tables;
  }

  /**
   * Returns the number of bytes sent from {@code near} to {@code far} that the other end has not
   * read.
   *
   * @param sinceNanos the time at which the last byte was sent, by {@link System#nanoTime}
   * @return empty if the number is not known, or not at the moment
   */
  OptionalLong unreadBytes(InetSocketAddress near, InetSocketAddress far, long sinceNanos) {
    if (System.nanoTime() - last.nextNanos() >= 0 && looking.compareAndSet(false, true)) {
      try {
        last = look();
      } catch (IOException | RuntimeException e) {
        return OptionalLong.empty(); // no such tables on this system, or no access
      } finally {
        looking.set(false);
      }
    }
    SocketTables look = last;
    if (look.beganNanos() - sinceNanos <= 0) {
      return OptionalLong.empty();
    }
    String here = name(near);
    String there = name(far);
    Long unread = look.unread().get(there + here);
    return unread == null
        ? OptionalLong.empty()
        : OptionalLong.of(unread + look.underWay().getOrDefault(here + there, 0L));
  }

  /**
   * Reads the tables. Bytes move from one queue into the other, so the queue that they leave is
   * read first.
   */
  private SocketTables look() throws IOException {
    long beganNanos = System.nanoTime();
    Map<String, Long> underWay = new HashMap<>();
    read(
        (ends, queues) -> {
          long bytes = Long.parseLong(queues, 0, queues.indexOf(':'), HEX);
          if (bytes > 0) {
            underWay.put(ends, bytes);
          }
        });
    Map<String, Long> unread = new HashMap<>();
    read(
        (ends, queues) ->
            unread.put(
                ends, Long.parseLong(queues, queues.indexOf(':') + 1, queues.length(), HEX)));
    long endNanos = System.nanoTime();
    long pauseNanos = Math.min(LOOK_PAUSE_FACTOR * (endNanos - beganNanos), LONGEST_PAUSE_NANOS);
    return new SocketTables(beganNanos, endNanos + pauseNanos, underWay, unread);
  }

  private void read(BiConsumer<String, String> row) throws IOException {
    for (String table : new String[] {"tcp", "tcp6"}) {
      Path file = tables.resolve(table);
      if (!Files.exists(file)) {
        continue; // a system without IPv6
      }
      try (BufferedReader lines = Files.newBufferedReader(file, US_ASCII)) {
        lines.readLine();
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          String[] columns = line.trim().split(" +", QUEUES + 2);
          if (columns[QUEUES - 1].equals("01")) { // established
            row.accept(plain(columns[LOCAL]) + plain(columns[REMOTE]), columns[QUEUES]);
          }
        }
      }
    }
  }

  /**
   * Returns an end with a plain IPv4 address. Such an address stands in the table of IPv6 if the
   * socket can do both.
   */
  private static String plain(String end) {
    return end.startsWith(MAPPED_V4) ? end.substring(MAPPED_V4.length()) : end;
  }

  /** Returns an end as the tables write it: words of four bytes, the lowest byte first. */
  private static String name(InetSocketAddress end) {
    InetAddress address = end.getAddress();
    byte[] bytes = address.getAddress();
    StringBuilder name = new StringBuilder();
    for (int word = 0; word < bytes.length; word += Integer.BYTES) {
      for (int i = Integer.BYTES - 1; i >= 0; i--) {
        name.append(String.format(Locale.ROOT, "%02X", bytes[word + i]));
      }
    }
    return name + String.format(Locale.ROOT, ":%04X", end.getPort());
  }
}
