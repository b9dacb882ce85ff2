package io.ottla.replication.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Copies random files over a random basis, with power failures and changing sources. */
class DirectoryCopyModelTest {
  private static final Path BASIS = Path.of("/basis");
  private static final Path COPY = Path.of("/copy");
  private static final int FILE_COUNT = 4;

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

  private record FirstFiles(int count, boolean isIntact) implements DirectoryCopy.Basis {
    @Override
    public Optional<Path> find(int fileIndex) {
      return fileIndex < count ? Optional.of(BASIS.resolve("f" + fileIndex)) : Optional.empty();
    }

    @Override
    public void onCopied(int fileIndex, Path copy, DirectoryCopy.Reuse reuse) {}
  }

  private static final class ArraySource implements TransferSource {
    private final List<byte[]> contents;
    private long readBytes;

    ArraySource(List<byte[]> contents) {
      this.contents = contents;
    }

    @Override
    public List<TransferFile> files(int manifestId) {
      List<TransferFile> files = new ArrayList<>();
      for (byte[] content : contents) {
        files.add(new TransferFile(Path.of("f" + files.size()), content.length, 0, 0));
      }
      return files;
    }

    @Override
    public int read(int manifestId, int fileIndex, ByteBuffer target, long positionBytes) {
      int count = target.remaining();
      target.put(contents.get(fileIndex), (int) positionBytes, count);
      readBytes += count;
      return count;
    }
  }
}
