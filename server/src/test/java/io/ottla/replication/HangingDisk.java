package io.ottla.replication;

import io.ottla.platform.concurrent.Uninterruptibles;
import io.ottla.platform.disk.Disk;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * The machine's disk, of which a part can be made to hang: what is asked of names below it then
 * does not answer until it is let go. Files that are open already go on. Thread-safe.
 */
public final class HangingDisk implements AutoCloseable {
  private volatile CountDownLatch goesOn = new CountDownLatch(1);
  private volatile List<Path> hangsBelow = List.of();

  public Disk disk() {
    return HookedDisk.before(
        (_, path) -> {
          CountDownLatch end = goesOn;
          if (hangsBelow.stream().anyMatch(path::startsWith)) {
            Uninterruptibles.await(end::await);
          }
        });
  }

  public void hang(Path... below) {
    hangsBelow = List.of(below);
  }

  /** It goes on, and may be made to hang again. */
  public void letGo() {
    hangsBelow = List.of();
    CountDownLatch end = goesOn;
    goesOn = new CountDownLatch(1);
    end.countDown();
  }

  /** It goes on for good. */
  @Override
  public void close() {
    goesOn.countDown();
  }
}
