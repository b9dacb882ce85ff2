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
 * Reports how many of the bytes sent to a client on the same host are still unread. Linux lists
 * both ends of such a connection, with their queue sizes, in {@code /proc/net/tcp} and {@code
 * tcp6}.
 *
 * <pre>{@code
 * sl  local_address rem_address   st tx_queue rx_queue …
 *  7: 0100007F:1F90 0100007F:D2A4 01 00000000:00000000 …     server socket
 *  8: 0100007F:D2A4 0100007F:1F90 01 00000000:0000012C …     client socket, 300 bytes unread
 * }</pre>
 *
 * <p>No information is available for remote clients or on other operating systems. A scan costs
 * about one microsecond per connection on the host, and all callers share its result. The next scan
 * is delayed by 50 times the scan's duration, up to one second. Thread-safe; callers never wait for
 * another thread's scan.
 */
final class SocketQueues {
  private static final int SCAN_BACKOFF_FACTOR = 50;
  private static final long MAX_BACKOFF_NANOS = Duration.ofSeconds(1).toNanos();
  private static final int LOCAL_COLUMN = 1;
  private static final int REMOTE_COLUMN = 2;
  private static final int QUEUES_COLUMN = 4;
  private static final int HEX = 16;
  private static final String IPV4_MAPPED_PREFIX = "0000000000000000FFFF0000";

  private final Path tableDirectory;
  private final AtomicBoolean scanning = new AtomicBoolean();
  private volatile Snapshot lastSnapshot =
      new Snapshot(System.nanoTime(), System.nanoTime(), Map.of(), Map.of());

  /**
   * The result of one scan of the socket tables.
   *
   * @param nextScanNanos the earliest time for the next scan
   * @param unacked bytes not yet acknowledged by the peer, keyed by sender plus receiver endpoint
   * @param unread bytes received but not yet read, keyed by receiver plus sender endpoint
   */
  private record Snapshot(
      long startNanos, long nextScanNanos, Map<String, Long> unacked, Map<String, Long> unread) {}

  SocketQueues() {
    this(Path.of("/proc/net"));
  }

  /**
   * Creates an instance that reads the socket tables from the given location.
   *
   * @param tableDirectory the directory that contains {@code tcp} and {@code tcp6}
   */
  SocketQueues(Path tableDirectory) {
    this.tableDirectory = tableDirectory;
  }

  /**
   * Returns the number of bytes sent from {@code local} to {@code remote} that the peer has not
   * read.
   *
   * @param sinceNanos the {@link System#nanoTime} at which the last byte was sent
   * @return empty if the number is unavailable, or no scan has started since that time
   */
  OptionalLong unreadBytes(InetSocketAddress local, InetSocketAddress remote, long sinceNanos) {
    if (System.nanoTime() - lastSnapshot.nextScanNanos() >= 0
        && scanning.compareAndSet(false, true)) {
      try {
        lastSnapshot = scan();
      } catch (IOException | RuntimeException e) {
        return OptionalLong.empty(); // the socket tables are missing or unreadable
      } finally {
        scanning.set(false);
      }
    }
    Snapshot snapshot = lastSnapshot;
    if (snapshot.startNanos() - sinceNanos <= 0) {
      return OptionalLong.empty();
    }
    String localKey = formatEndpoint(local);
    String remoteKey = formatEndpoint(remote);
    Long unread = snapshot.unread().get(remoteKey + localKey);
    return unread == null
        ? OptionalLong.empty()
        : OptionalLong.of(unread + snapshot.unacked().getOrDefault(localKey + remoteKey, 0L));
  }

  /**
   * Scans the socket tables. Bytes move from the send queue to the receive queue, so the send
   * queues are read first to avoid missing any.
   */
  private Snapshot scan() throws IOException {
    long startNanos = System.nanoTime();
    Map<String, Long> unacked = new HashMap<>();
    forEachConnection((endpoints, queues) -> {
      long bytes = Long.parseLong(queues, 0, queues.indexOf(':'), HEX);
      if (bytes > 0) {
        unacked.put(endpoints, bytes);
      }
    });
    Map<String, Long> unread = new HashMap<>();
    forEachConnection((endpoints, queues) ->
        unread.put(
            endpoints, Long.parseLong(queues, queues.indexOf(':') + 1, queues.length(), HEX)));
    long endNanos = System.nanoTime();
    long backoffNanos = Math.min(SCAN_BACKOFF_FACTOR * (endNanos - startNanos), MAX_BACKOFF_NANOS);
    return new Snapshot(startNanos, endNanos + backoffNanos, unacked, unread);
  }

  private void forEachConnection(BiConsumer<String, String> action) throws IOException {
    for (String table : new String[] {"tcp", "tcp6"}) {
      Path file = tableDirectory.resolve(table);
      if (!Files.exists(file)) {
        continue; // a system without IPv6
      }
      try (BufferedReader lines = Files.newBufferedReader(file, US_ASCII)) {
        lines.readLine();
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          String[] columns = line.trim().split(" +", QUEUES_COLUMN + 2);
          if (columns[QUEUES_COLUMN - 1].equals("01")) { // established
            action.accept(
                unmapIpv4(columns[LOCAL_COLUMN]) + unmapIpv4(columns[REMOTE_COLUMN]),
                columns[QUEUES_COLUMN]);
          }
        }
      }
    }
  }

  /**
   * Converts an IPv4-mapped endpoint, as listed for dual-stack sockets, to its plain IPv4 format.
   */
  private static String unmapIpv4(String endpoint) {
    return endpoint.startsWith(IPV4_MAPPED_PREFIX)
        ? endpoint.substring(IPV4_MAPPED_PREFIX.length())
        : endpoint;
  }

  /**
   * Formats an endpoint as in the socket tables, with the address in little-endian 32-bit words.
   */
  private static String formatEndpoint(InetSocketAddress endpoint) {
    InetAddress address = endpoint.getAddress();
    byte[] bytes = address.getAddress();
    StringBuilder hex = new StringBuilder();
    for (int word = 0; word < bytes.length; word += Integer.BYTES) {
      for (int i = Integer.BYTES - 1; i >= 0; i--) {
        hex.append(String.format(Locale.ROOT, "%02X", bytes[word + i]));
      }
    }
    return hex + String.format(Locale.ROOT, ":%04X", endpoint.getPort());
  }
}
