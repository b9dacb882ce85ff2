package io.ottla.replication.api;

import io.ottla.replication.api.ReplicatedState.PinnedFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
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

  /** Serializes the checkpoint into one array. */
  public byte[] toBytes() throws IOException {
    List<ByteBuffer> parts = toBuffers();
    ByteBuffer bytes = ByteBuffer.allocate(parts.stream().mapToInt(ByteBuffer::remaining).sum());
    parts.forEach(bytes::put);
    return bytes.array();
  }

  /** Serializes the checkpoint without copying its state, which can be tens of megabytes. */
  public List<ByteBuffer> toBuffers() throws IOException {
    ByteArrayOutputStream header = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(header);
    out.writeInt(MAGIC);
    out.writeInt(VERSION);
    out.writeLong(group.getMostSignificantBits());
    out.writeLong(group.getLeastSignificantBits());
    out.writeLong(term);
    out.writeLong(index);
    out.writeInt(files.size());
    for (PinnedFile file : files) {
      out.writeUTF(file.path().toString());
      out.writeLong(file.lengthBytes());
    }
    out.writeInt(state.remaining());
    byte[] headerBytes = header.toByteArray();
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
    int bodyBytes = bytes.length - Integer.BYTES;
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes, 0, bodyBytes))) {
      if (in.readInt() != MAGIC || in.readInt() != VERSION) {
        return Optional.empty();
      }
      UUID id = new UUID(in.readLong(), in.readLong());
      long term = in.readLong();
      long index = in.readLong();
      int fileCount = in.readInt();
      if (fileCount < 0 || fileCount > maxFiles) {
        return Optional.empty();
      }
      List<PinnedFile> files = new ArrayList<>();
      for (int i = 0; i < fileCount; i++) {
        files.add(new PinnedFile(Path.of(in.readUTF()), in.readLong()));
      }
      int stateBytes = in.readInt();
      return id.equals(group) && stateBytes == in.available()
          ? Optional.of(
              new Checkpoint(
                  id,
                  term,
                  index,
                  files,
                  ByteBuffer.wrap(bytes).slice(bodyBytes - stateBytes, stateBytes)))
          : Optional.empty();
    } catch (IOException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
