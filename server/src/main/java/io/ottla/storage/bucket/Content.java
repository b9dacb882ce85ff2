package io.ottla.storage.bucket;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The bytes of an object to be created. Immutable.
 *
 * <p>A store may read them several times, to compute a checksum and to retry. It does so on its own
 * thread, which it interrupts after a timeout, so a source must not read from a file channel that
 * is shared.
 *
 * @param sizeBytes the size of the object; any further bytes of the source are ignored
 */
public record Content(long sizeBytes, Source source) {
  /** Provides the same bytes each time it is opened. */
  @FunctionalInterface
  public interface Source {
    InputStream open() throws IOException;
  }

  /** Returns the contents of an array, which is not copied. */
  public static Content of(byte[] bytes) {
    return new Content(bytes.length, () -> new ByteArrayInputStream(bytes));
  }

  /** Returns the first {@code sizeBytes} of a file. */
  public static Content of(Disk disk, Path file, long sizeBytes) {
    return new Content(sizeBytes, () -> new DiskFileStream(disk.open(file, Disk.OpenMode.READ)));
  }

  /** Returns the concatenation of the parts, of which only one is open at a time. */
  public static Content concat(List<Content> parts) {
    List<Content> copy = List.copyOf(parts);
    return new Content(
        copy.stream().mapToLong(Content::sizeBytes).sum(),
        () -> new ConcatenatedStream(copy.iterator()));
  }

  /** Opens a stream that either provides exactly {@code sizeBytes} or fails. */
  public InputStream open() throws IOException {
    return new FixedLengthStream(source.open(), sizeBytes, UnaryOperator.identity());
  }

  private static final class DiskFileStream extends BulkInputStream {
    private final DiskFile file;
    private long positionBytes;

    DiskFileStream(DiskFile file) {
      this.file = file;
    }

    @Override
    int readSome(byte[] target, int offset, int length) throws IOException {
      int count = file.read(ByteBuffer.wrap(target, offset, length).slice(), positionBytes);
      positionBytes += count;
      return count == 0 ? -1 : count;
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }

  private static final class ConcatenatedStream extends BulkInputStream {
    private final Iterator<Content> parts;
    private InputStream current = InputStream.nullInputStream();

    ConcatenatedStream(Iterator<Content> parts) {
      this.parts = parts;
    }

    @Override
    int readSome(byte[] target, int offset, int length) throws IOException {
      int count = current.read(target, offset, length);
      while (count < 0 && parts.hasNext()) {
        current.close();
        current = parts.next().open();
        count = current.read(target, offset, length);
      }
      return count;
    }

    @Override
    public void close() throws IOException {
      current.close();
    }
  }
}
