package io.ottla.storage.catalog;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * A broker's state as a SQLite file, for people. It is written with a delay, and the system never
 * reads it.
 *
 * <p>No change to the file by others does harm. The next projection corrects edited rows. A file
 * that is not a sound catalog is moved to {@code catalog.db.damaged-<n>}, and a new catalog is
 * created. This applies to a damaged file, another program's file, a newer version, or a directory
 * in its place. An emptied file is filled again. While the file is locked or the disk is full, the
 * catalog stays as it is; a later projection catches up.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe, so that it can be stopped: one thread projects, and another may {@link #close},
 * which waits for a running projection. The lock guards the connection and is held during its I/O,
 * since no other thread ever waits for it.
 *
 * <h2>Failure</h2>
 *
 * An {@code IOException} means that the disk failed, or that the file can be neither used nor moved
 * away. Later projections may still succeed.
 */
public final class Catalog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Catalog.class);

  /** The maximum size of the WAL file, which grows while a reader never ends. */
  private static final long WAL_LIMIT_BYTES = 64 << 20;

  private final Path file;
  private final Schema schema;
  private final long walLimitBytes;
  private final ReentrantLock lock = new ReentrantLock();
  private @Nullable CatalogConnection connection;
  private boolean lagging;
  private boolean closed;

  private Catalog(Path file, Schema schema, long walLimitBytes) {
    this.file = file;
    this.schema = schema;
    this.walLimitBytes = walLimitBytes;
  }

  /**
   * Opens the catalog in a file. Creates the file if it is missing, and replaces it if it is
   * damaged. If the file cannot be opened yet because it is locked, {@link #project} tries again.
   *
   * @param file in a directory that exists
   * @throws IOException when the disk failed
   */
  public static Catalog open(Path file) throws IOException {
    return open(file, Schema.current(), WAL_LIMIT_BYTES);
  }

  static Catalog open(Path file, Schema schema, long walLimitBytes) throws IOException {
    Catalog catalog = new Catalog(Objects.requireNonNull(file, "file"), schema, walLimitBytes);
    catalog.attempt(_ -> true);
    return catalog;
  }

  /**
   * Makes the file show the snapshot, in one transaction. Rows that are already right are not
   * written, and remaining rows keep their ids.
   *
   * @return whether the file shows the snapshot. False when the file is locked or the disk is full,
   *     until a later projection catches up; also false after {@link #close}
   * @throws IOException when the disk failed
   */
  public boolean project(CatalogSnapshot snapshot) throws IOException {
    ConsistentRows rows = ConsistentRows.of(snapshot);
    lock.lock();
    try {
      return !closed && attempt(open -> open.show(rows, walLimitBytes));
    } finally {
      lock.unlock();
    }
  }

  /** An operation on the open connection. */
  private interface CatalogOperation {
    boolean run(CatalogConnection open) throws SQLException, IOException;
  }

  /** Runs the operation. If the file is damaged, runs it again with a new file. */
  private boolean attempt(CatalogOperation work) throws IOException {
    boolean madeAnew = false;
    while (true) {
      try {
        if (connection != null && !connection.isInPlace()) {
          LOG.warn("catalog was replaced, opening it again: file={}", file);
          disconnect();
        }
        if (connection != null && connection.isEdited()) {
          disconnect();
        }
        if (connection == null) {
          CatalogFile.createIfMissing(file);
          connection = CatalogConnection.open(file, schema);
        }
        return caughtUp(work.run(connection), "a reader keeps its WAL from shrinking");
      } catch (SQLException e) {
        switch (Trouble.of(e, file)) {
          case LATER -> {
            return caughtUp(false, e.getMessage());
          }
          case DISK -> {
            disconnect();
            throw new IOException("catalog cannot be written: " + file, e);
          }
          case DAMAGE -> {
            disconnect();
            if (madeAnew) {
              return caughtUp(false, "made anew and damaged again: " + e.getMessage());
            }
            madeAnew = true;
            Path aside = CatalogFile.setAside(file);
            LOG.warn("damaged catalog set aside: file={} reason={}", aside, e.getMessage());
          }
        }
      }
    }
  }

  private boolean caughtUp(boolean now, String reason) {
    if (!now && !lagging) {
      LOG.warn("catalog lags behind: file={} reason={}", file, reason);
    } else if (now && lagging) {
      LOG.info("catalog has caught up: file={}", file);
    }
    lagging = !now;
    return now;
  }

  /** Closes the file, which stays as it is; later projections do not change it. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      disconnect();
    } finally {
      lock.unlock();
    }
  }

  private void disconnect() {
    if (connection == null) {
      return;
    }
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.warn("catalog did not close cleanly: file={}", file, e);
    }
    connection = null;
  }

  /** The meaning of a SQLite error for the catalog. */
  private enum Trouble {
    /** The file is locked, or there is no room: the error is temporary. */
    LATER,
    /** The file is not a sound catalog. */
    DAMAGE,
    /** The disk or its file system fails. */
    DISK;

    /** The mask of the primary result code, which is the lowest byte of an extended code. */
    private static final int PRIMARY = 0xff;

    static Trouble of(SQLException e, Path file) {
      int code =
          e instanceof SQLiteException sqlite ? sqlite.getResultCode().code : e.getErrorCode();
      if (e instanceof DamagedCatalogException
          || code == SQLiteErrorCode.SQLITE_IOERR_SHORT_READ.code) {
        return DAMAGE;
      }
      if (code == SQLiteErrorCode.SQLITE_IOERR_SHMSIZE.code) {
        return LATER;
      }
      return switch (SQLiteErrorCode.getErrorCode(code & PRIMARY)) {
        case SQLITE_BUSY,
            SQLITE_LOCKED,
            SQLITE_PROTOCOL,
            SQLITE_FULL,
            SQLITE_NOMEM,
            SQLITE_INTERRUPT ->
            LATER;
        case SQLITE_CANTOPEN -> CatalogFile.isReadable(file) ? LATER : DAMAGE;
        case SQLITE_IOERR -> DISK;
        default -> DAMAGE;
      };
    }
  }
}
