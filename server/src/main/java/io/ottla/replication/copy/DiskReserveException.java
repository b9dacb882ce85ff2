package io.ottla.replication.copy;

import java.io.IOException;

/** Indicates that a copy stopped because its next write would have used the disk reserve. */
public final class DiskReserveException extends IOException {
  private static final long serialVersionUID = 1L;

  DiskReserveException(long remainingBytes) {
    super(
        "the copy stopped at the disk reserve, with up to "
            + remainingBytes
            + " bytes left to fetch; enlarge the disk or delete data");
  }
}
