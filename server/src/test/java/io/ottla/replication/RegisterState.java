package io.ottla.replication;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.ReplicatedState;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A replicated state machine for tests that appends every entry to one file, as {@code index i64 |
 * term i64 | length i32 | payload}. Replicas that have applied the same entries have identical
 * files, and can be compared by {@link #checksum}.
 */
public final class RegisterState implements ReplicatedState {
  private final Disk disk;
  private final Path brokerDirectory;
  private final Path directory;
  private DiskFile file;
  private volatile long sizeBytes;
  private volatile long appliedCount;
  private volatile long restoredCount;
  private volatile boolean closed;
  volatile IOException failNextApply;
  public volatile Runnable beforeApply = () -> {};
  volatile Runnable beforeFsync = () -> {};

  public RegisterState(Disk disk, Path brokerDirectory, int group) {
    this.disk = disk;
    this.brokerDirectory = brokerDirectory;
    this.directory = Path.of("registers", "group-" + group);
  }

  private Path relativePath() {
    return directory.resolve("entries");
  }

  @Override
  public void restore(Optional<byte[]> checkpoint) throws IOException {
    Path absolutePath = brokerDirectory.resolve(relativePath());
    if (checkpoint.isEmpty()) {
      disk.deleteTree(absolutePath.getParent());
      disk.createDirectories(absolutePath.getParent());
      file = disk.open(absolutePath, OpenMode.CREATE);
      return;
    }
    ByteBuffer bytes = ByteBuffer.wrap(checkpoint.get());
    sizeBytes = bytes.getLong();
    restoredCount = bytes.getLong();
    appliedCount = restoredCount;
    if (!disk.exists(absolutePath) || disk.sizeBytes(absolutePath) < sizeBytes) {
      throw new LostReplicaException(
          "file is missing or shorter than its checkpoint: " + absolutePath);
    }
    file = disk.open(absolutePath, OpenMode.READ_WRITE);
    file.truncate(sizeBytes);
  }

  @Override
  public ByteBuffer apply(Entry entry) throws IOException {
    if (failNextApply != null) {
      throw failNextApply;
    }
    beforeApply.run();
    ByteBuffer bytes = ByteBuffer.allocate(20 + entry.payload().remaining());
    bytes.putLong(entry.index()).putLong(entry.term()).putInt(entry.payload().remaining());
    bytes.put(entry.payload().duplicate()).flip();
    int length = bytes.remaining();
    file.write(bytes, sizeBytes);
    long newSizeBytes = sizeBytes + length;
    sizeBytes = newSizeBytes;
    long count = appliedCount + 1;
    appliedCount = count;
    return ByteBuffer.allocate(8).putLong(count).flip();
  }

  @Override
  public Capture capture() {
    long size = sizeBytes;
    byte[] state = ByteBuffer.allocate(16).putLong(size).putLong(appliedCount).array();
    return new Capture() {
      @Override
      public void force() throws IOException {
        beforeFsync.run();
        file.force();
        disk.forceDirectory(brokerDirectory.resolve(directory));
      }

      @Override
      public byte[] state() {
        return state;
      }

      @Override
      public List<PinnedFile> files() {
        return List.of(new PinnedFile(relativePath(), size));
      }

      @Override
      public ObsoleteFiles obsoleteFiles() {
        return ObsoleteFiles.NONE;
      }
    };
  }

  @Override
  public FileCheck fileCheck(byte[] checkpoint) {
    return new FileCheck() {
      @Override
      public void verifyCopy(PinnedFile pinned, Path copy) {}

      @Override
      public Optional<Path> localVersion(PinnedFile pinned) throws IOException {
        Path path = brokerDirectory.resolve(pinned.path());
        return disk.exists(path) ? Optional.of(path) : Optional.empty();
      }
    };
  }

  @Override
  public List<Path> ownedDirectories() {
    return List.of(directory);
  }

  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      file.close();
    }
  }

  /** Returns the number of applied entries. */
  long appliedCount() {
    return appliedCount;
  }

  /** Returns the number of entries in the checkpoint that this state was restored from. */
  long restoredCount() {
    return restoredCount;
  }

  /** Reads the payloads of all applied entries from the file, in order. */
  public List<String> payloads() throws IOException {
    List<String> payloads = new ArrayList<>();
    ByteBuffer bytes = readContent();
    while (bytes.hasRemaining()) {
      bytes.position(bytes.position() + 16);
      byte[] payload = new byte[bytes.getInt()];
      bytes.get(payload);
      payloads.add(new String(payload, StandardCharsets.UTF_8));
    }
    return payloads;
  }

  /** Reads the entire file and returns its CRC32C. */
  public long checksum() throws IOException {
    CRC32C checksum = new CRC32C();
    checksum.update(readContent());
    return checksum.getValue();
  }

  private ByteBuffer readContent() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(disk.readAll(brokerDirectory.resolve(relativePath())));
    return ByteBuffer.wrap(out.toByteArray(), 0, (int) Math.min(out.size(), sizeBytes));
  }
}
