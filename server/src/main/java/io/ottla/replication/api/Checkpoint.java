package io.ottla.replication.api;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.codec.StandardCodecs;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A snapshot of a replica's state machine as of one journal entry. Replay resumes with the next
 * entry. Immutable.
 *
 * <h2>Format</h2>
 *
 * <pre>{@code
 * magic "OTCK" i32 | version 1 i32 | group id 2 × i64 | term i64 | index i64
 * file count i32, then per file: path utf | lengthBytes i64
 * state length i32 | state
 * crc32c of all preceding bytes i32
 * }</pre>
 *
 * @param group the group id
 * @param term the term of the last entry included in the state
 * @param index the index of the last entry included in the state
 * @param files the files that the state references, relative to the broker directory; a rebuild
 *     copies them
 * @param state the serialized state, as accepted by {@link ReplicatedState#restore}
 */
public record Checkpoint(
    UUID group, long term, long index, List<PinnedFile> files, ByteBuffer state) {
  public Checkpoint {
    files = List.copyOf(files);
    state = state.asReadOnlyBuffer();
  }

  /** Returns a copy of the serialized state for {@link ReplicatedState#restore}. */
  public byte[] stateBytes() {
    byte[] bytes = new byte[state.remaining()];
    state.get(state.position(), bytes);
    return bytes;
  }

  /** Returns a copy of this checkpoint that references its files at different paths. */
  public Checkpoint withFiles(List<PinnedFile> relocatedFiles) {
    return new Checkpoint(group, term, index, relocatedFiles, state);
  }

  /** Returns the term and index of the last entry included in the state. */
  public TermIndex termIndex() {
    return TermIndex.valueOf(term, index);
  }

  private static final int MAGIC = 0x4f54434b;
  private static final int VERSION = 1;
  private static final BinaryCodec<Header> HEADER = RecordCodecs.of(Header.class);
  private static final BinaryCodec<PinnedFile> FILE =
      RecordCodecs.of(
          PinnedFile.class,
          BinaryCodec.of(
              Path.class,
              (path, out) -> out.putString(path.toString()),
              in -> Path.of(StandardCodecs.readString(in))));

  private record Header(int magic, int version, UUID group, long term, long index, int fileCount) {}

  /** Serializes the checkpoint into one array. */
  public byte[] toBytes() throws IOException {
    List<ByteBuffer> parts = toBuffers();
    ByteBuffer bytes = ByteBuffer.allocate(parts.stream().mapToInt(ByteBuffer::remaining).sum());
    parts.forEach(bytes::put);
    return bytes.array();
  }

  /** Serializes the checkpoint without copying its state, which can be tens of megabytes. */
  public List<ByteBuffer> toBuffers() throws IOException {
    byte[] headerBytes =
        BinaryWriter.encode(out -> {
          HEADER.write(new Header(MAGIC, VERSION, group, term, index, files.size()), out);
          files.forEach(file -> FILE.write(file, out));
          out.putInt(state.remaining());
        });
    CRC32C checksum = new CRC32C();
    checksum.update(headerBytes);
    checksum.update(state.duplicate());
    ByteBuffer trailer = ByteBuffer.allocate(Integer.BYTES).putInt(0, (int) checksum.getValue());
    return List.of(ByteBuffer.wrap(headerBytes), state.duplicate(), trailer);
  }

  /**
   * Parses a serialized checkpoint. The result is backed by the array, which must not be modified.
   *
   * @return the checkpoint, or empty if it is corrupt or belongs to another group
   * @throws IOException if the checkpoint is intact but has a newer format version; no data is
   *     lost, but this build must not use it
   */
  public static Optional<Checkpoint> parse(UUID group, byte[] bytes) throws IOException {
    return parse(group, bytes, Integer.MAX_VALUE);
  }

  /**
   * Like {@link #parse(UUID, byte[])}, but treats more than {@code maxFiles} files as corruption.
   */
  public static Optional<Checkpoint> parse(UUID group, byte[] bytes, long maxFiles)
      throws IOException {
    Optional<Integer> version = versionOf(bytes);
    if (version.isPresent() && version.get() > VERSION) {
      throw new IOException(
          "checkpoint has version "
              + version.get()
              + ", but this build supports only versions up to "
              + VERSION);
    }
    return version.isPresent() ? parseBody(group, bytes, maxFiles) : Optional.empty();
  }

  /** Returns the format version, or empty if the checksum or magic number is invalid. */
  private static Optional<Integer> versionOf(byte[] bytes) {
    if (bytes.length < 3 * Integer.BYTES) {
      return Optional.empty();
    }
    int bodyBytes = bytes.length - Integer.BYTES;
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, 0, bodyBytes);
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    return buffer.getInt(bodyBytes) == (int) checksum.getValue() && buffer.getInt(0) == MAGIC
        ? Optional.of(buffer.getInt(Integer.BYTES))
        : Optional.empty();
  }

  private static Optional<Checkpoint> parseBody(UUID group, byte[] bytes, long maxFiles) {
    ByteBuffer in = ByteBuffer.wrap(bytes, 0, bytes.length - Integer.BYTES);
    try {
      Header header = HEADER.read(in);
      if (header.version != VERSION || header.fileCount < 0 || header.fileCount > maxFiles) {
        return Optional.empty();
      }
      List<PinnedFile> files = new ArrayList<>();
      while (files.size() < header.fileCount) {
        files.add(FILE.read(in));
      }
      return header.group.equals(group) && in.getInt() == in.remaining()
          ? Optional.of(new Checkpoint(group, header.term, header.index, files, in.slice()))
          : Optional.empty();
    } catch (CorruptEntryException | BufferUnderflowException e) {
      return Optional.empty();
    }
  }
}
