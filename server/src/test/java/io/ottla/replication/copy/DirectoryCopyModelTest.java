package io.ottla.replication.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.copy.DirectoryCopy.Reuse;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies random files over a random basis, with power failures and changing sources. */
class DirectoryCopyModelTest {
  private static final Path BASIS = Path.of("/basis");
  private static final Path COPY = Path.of("/copy");
  private static final int FILE_COUNT = 4;
  private static final DirectoryCopy.ProgressListener ABORT_AFTER_FETCH =
      (_, _, fetchedBytes) -> {
        if (fetchedBytes > 0) {
          throw new IOException("aborted");
        }
      };

  @Test
  void copyConvergesAndNeverModifiesExistingBytesOfTheBasis() throws IOException {
    for (int seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      SimulatedDisk disk = new SimulatedDisk();
      disk.createDirectoriesDurably(BASIS);
      disk.createDirectoriesDurably(COPY);
      List<byte[]> local = randomFiles(random);
      for (int file = 0; file < FILE_COUNT; file++) {
        disk.writeDurably(BASIS.resolve("f" + file), local.get(file));
      }
      for (int attempt = 0; attempt < 3; attempt++) {
        disk.failPowerAfter(random.nextInt(40));
        try {
          copy(disk, new ArraySource(randomFiles(random)), random.nextInt(FILE_COUNT + 1), false);
        } catch (SimulatedDisk.PowerFailureException expected) {
          // The next attempt resumes the copy.
        }
        disk.powerCycle(random);
      }
      List<byte[]> remote = randomFiles(random);

      copy(disk, new ArraySource(remote), random.nextInt(FILE_COUNT + 1), false);

      disk.powerCycle(random);
      for (int file = 0; file < FILE_COUNT; file++) {
        assertThat(disk.readAll(COPY.resolve("f" + file)))
            .as("seed %s", seed)
            .startsWith(remote.get(file));
        assertThat(disk.readAll(BASIS.resolve("f" + file)))
            .as("seed %s", seed)
            .startsWith(local.get(file));
      }
    }
  }

  @Test
  void onlyTheEndOfAnIntactBasisIsCompared() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    disk.createDirectories(BASIS);
    byte[] bytes = new byte[3 * TransferSource.CHUNK_BYTES];
    disk.writeDurably(BASIS.resolve("f0"), bytes);
    ArraySource source = new ArraySource(List.of(bytes));

    copy(disk, source, 1, true);

    assertThat(source.readBytes).isEqualTo(64 * 1024);
  }

  @Test
  void replacementOfDamagedFileIsResumed() throws IOException {
    DirectoryCopy copy = copyOver(new SimulatedDisk(), new byte[] {1});
    ArraySource source = new ArraySource(List.of(new byte[TransferSource.CHUNK_BYTES + 10]));
    FirstFiles basis = new FirstFiles(1, false);
    assertThatThrownBy(() -> copy.runPass(source, 0, basis, ABORT_AFTER_FETCH))
        .hasMessage("aborted");

    assertThat(copy.runPass(source, 0, basis, (_, _, _) -> {})).isEqualTo(10);
  }

  @Test
  void fileThatFailedPassExtendedIsReportedAsExtended() throws IOException {
    DirectoryCopy copy = copyOver(new SimulatedDisk(), new byte[1]);
    ArraySource source = new ArraySource(List.of(new byte[10]));
    FirstFiles basis = new FirstFiles(1, true);
    assertThatThrownBy(() -> copy.runPass(source, 0, basis, ABORT_AFTER_FETCH))
        .hasMessage("aborted");

    copy.runPass(source, 0, basis, (_, _, _) -> {});

    assertThat(basis.reported()).containsExactly(Reuse.EXTENDED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void basisIsNotReusedAfterItsFsyncFailed(boolean restarts) throws IOException {
    AtomicBoolean failsFsync = new AtomicBoolean(true);
    Disk disk = withFailingFsync(Disk.class, new SimulatedDisk(), failsFsync);
    DirectoryCopy copy = copyOver(disk, new byte[1]);
    ArraySource source = new ArraySource(List.of(new byte[10]));
    FirstFiles basis = new FirstFiles(1, true);
    assertThatThrownBy(() -> copy.runPass(source, 0, basis, (_, _, _) -> {}))
        .hasMessage("fsync failed");
    failsFsync.set(false);
    DirectoryCopy next =
        restarts ? new DirectoryCopy(disk, COPY, CopyContext.withoutReserve()) : copy;

    assertThat(next.runPass(source, 0, basis, (_, _, _) -> {})).isEqualTo(10);
  }

  @Test
  void reuseWithoutHardLinksRespectsTheReserve(@TempDir Path directory) throws IOException {
    FaultInjectingDisk disk =
        new FaultInjectingDisk() {
          @Override
          public boolean tryHardLink(Path existing, Path link) {
            return false;
          }
        };
    disk.writeDurably(directory.resolve("f0"), new byte[10]);
    var copy = new DirectoryCopy(disk, directory.resolve("copy"), new CopyContext(_ -> 100));
    ArraySource source = new ArraySource(List.of(new byte[10]));
    FirstFiles basis = new FirstFiles(directory, 1, true, new ArrayList<>());

    disk.setSpace(_ -> new DiskSpace(109, 1_000));
    assertThatThrownBy(() -> copy.runPass(source, 0, basis, (_, _, _) -> {}))
        .isInstanceOf(DiskReserveException.class);
    assertThat(directory.resolve("copy")).isEmptyDirectory();

    disk.setSpace(_ -> new DiskSpace(110, 1_000));
    assertThat(copy.runPass(source, 0, basis, (_, _, _) -> {})).isZero();
    assertThat(directory.resolve("copy/f0")).hasSize(10);
  }

  /** Journal entries and ack watermarks have this layout. */
  @Test
  void checksumDistinguishesRecordsThatEndInTheirOwnCrc() {
    Random random = new Random(1);
    Set<Integer> checksums = new HashSet<>();
    for (int i = 0; i < 2_000; i++) {
      ByteBuffer record =
          ByteBuffer.allocate(Long.BYTES + Integer.BYTES).putLong(random.nextLong());
      CRC32C crc = new CRC32C();
      crc.update(record.array(), 0, Long.BYTES);
      checksums.add(TransferSource.checksum(record.putInt((int) crc.getValue()).flip()));
    }

    assertThat(checksums.size()).isEqualTo(2_000);
  }

  private static DirectoryCopy copyOver(Disk disk, byte[] basisContent) throws IOException {
    disk.createDirectories(BASIS);
    disk.writeDurably(BASIS.resolve("f0"), basisContent);
    return new DirectoryCopy(disk, COPY, CopyContext.withoutReserve());
  }

  /** Wraps a disk or a file, so that the fsync of an opened file fails while the flag is set. */
  private static <T> T withFailingFsync(Class<T> type, T delegate, AtomicBoolean fails) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          if (method.getName().equals("force") && fails.get()) {
            throw new IOException("fsync failed");
          }
          try {
            Object result = method.invoke(delegate, arguments);
            return result instanceof DiskFile file
                ? withFailingFsync(DiskFile.class, file, fails)
                : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  /** Returns prefixes of one byte sequence, a quarter of them with a corrupt byte. */
  private static List<byte[]> randomFiles(Random random) {
    List<byte[]> files = new ArrayList<>();
    for (int file = 0; file < FILE_COUNT; file++) {
      byte[] bytes = new byte[1 + random.nextInt(100)];
      new Random(file).nextBytes(bytes);
      if (random.nextInt(4) == 0) {
        bytes[random.nextInt(bytes.length)] ^= 1;
      }
      files.add(bytes);
    }
    return files;
  }

  private static void copy(SimulatedDisk disk, ArraySource source, int basisCount, boolean isIntact)
      throws IOException {
    new DirectoryCopy(disk, COPY, CopyContext.withoutReserve())
        .runPass(source, 0, new FirstFiles(basisCount, isIntact), (_, _, _) -> {});
  }

  private record FirstFiles(Path directory, int count, boolean isIntact, List<Reuse> reported)
      implements DirectoryCopy.Basis {
    FirstFiles(int count, boolean isIntact) {
      this(BASIS, count, isIntact, new ArrayList<>());
    }

    @Override
    public Optional<Path> find(int fileIndex) {
      return fileIndex < count ? Optional.of(directory.resolve("f" + fileIndex)) : Optional.empty();
    }

    @Override
    public void onCopied(int fileIndex, Path copy, Reuse reuse) {
      reported.add(reuse);
    }
  }

  private static final class ArraySource implements TransferSource {
    private final List<byte[]> contents;
    private long readBytes;

    ArraySource(List<byte[]> contents) {
      this.contents = contents;
    }

    @Override
    public List<TransferFile> files(int fileListId) {
      List<TransferFile> files = new ArrayList<>();
      for (byte[] content : contents) {
        files.add(new TransferFile(Path.of("f" + files.size()), content.length, 0, 0));
      }
      return files;
    }

    @Override
    public int read(int fileListId, int fileIndex, ByteBuffer target, long positionBytes) {
      int count = target.remaining();
      target.put(contents.get(fileIndex), (int) positionBytes, count);
      readBytes += count;
      return count;
    }
  }
}
