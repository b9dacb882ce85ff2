package io.ottla.server;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts consecutive abnormal exits, and points to safe mode after several.
 *
 * <h2>On disk</h2>
 *
 * The file {@code .abnormal-exits} has the number that will apply if the running process dies, in
 * decimal. A requested stop deletes it. It is created only in a directory whose format the server
 * supports, and the directory must be locked.
 *
 * <h2>Threads</h2>
 *
 * Confined to the main thread.
 *
 * <h2>Failure</h2>
 *
 * The count is only advice, so an I/O error is logged, and a malformed file counts as zero.
 */
final class CrashCounter {
  /** A crash after this long is not part of a loop. */
  static final Duration STABLE_UPTIME = Duration.ofMinutes(10);

  private static final Logger LOG = LoggerFactory.getLogger(CrashCounter.class);
  private static final int CRASH_LOOP_EXITS = 3;

  private final Disk disk;
  private final Path file;

  /** Empty until this start has been counted. */
  private OptionalInt earlierExits = OptionalInt.empty();

  CrashCounter(Disk disk, Path dataDirectory) {
    this.disk = disk;
    this.file = dataDirectory.resolve(".abnormal-exits");
  }

  /**
   * Counts this start before the data is loaded, because loading may end the process too.
   *
   * @return a warning if the server is in a crash loop
   */
  Optional<String> beforeOpening() {
    int exits = read();
    write(exits + 1);
    earlierExits = OptionalInt.of(exits);
    return exits < CRASH_LOOP_EXITS
        ? Optional.empty()
        : Optional.of(
            ("the server has exited abnormally several times in a row: exits=%d; if a topic or"
                    + " webhook causes this, start with --safe-mode, OTTLA_SAFE_MODE=true or"
                    + " \"safe_mode: true\", and remove it. See \"The server keeps crashing\" in"
                    + " docs/operations/troubleshooting.md")
                .formatted(exits));
  }

  /** Restores the count, because a start that ends with an explanation is not a crash. */
  void onRefusedStart() {
    earlierExits.ifPresent(this::write);
  }

  /** Forgets the earlier exits, once the server has run for {@link #STABLE_UPTIME}. */
  void onStable() {
    write(1);
  }

  /** Forgets all exits. */
  void onRequestedStop() {
    write(0);
  }

  private int read() {
    try {
      String text = disk.exists(file) ? new String(disk.readAll(file), US_ASCII).strip() : "";
      return text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
    } catch (IOException e) {
      LOG.warn("cannot read the count of abnormal exits: file={} error={}", file, e.toString());
      return 0;
    }
  }

  private void write(int exits) {
    try {
      if (exits == 0) {
        disk.delete(file);
      } else {
        disk.writeDurably(file, (exits + "\n").getBytes(US_ASCII));
      }
    } catch (IOException e) {
      LOG.warn("cannot write the count of abnormal exits: file={} error={}", file, e.toString());
    }
  }
}
