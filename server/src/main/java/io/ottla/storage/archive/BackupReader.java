package io.ottla.storage.archive;

import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Reads a backup and verifies every byte of it. Works offline, and buffers one archived file at a
 * time. Single use; not thread-safe.
 *
 * <h2>Checks</h2>
 *
 * <ul>
 *   <li>All tar headers and padding are byte-identical to what the writer produces.
 *   <li>Each batch has a valid checksum and starts at the offset where the previous one ends.
 *   <li>Each partition covers the offset range in the backup header, unless its topic was deleted
 *       during the backup.
 *   <li>Each part matches its size and SHA-256 in the manifest, and the manifest matches its own
 *       checksum.
 *   <li>No data follows the end-of-archive marker.
 * </ul>
 */
public final class BackupReader {
  private final InputStream in;
  private final BackupVisitor visitor;
  private final PartDigests digests = new PartDigests();

  /** The number of bytes read so far. */
  private long positionBytes;

  /** The modification time common to all files, or -1 until the first tar header is read. */
  private long mtimeSeconds = -1;

  /** A file in the archive, with the position of its tar header. */
  @SuppressWarnings("ArrayRecordComponent") // instances are never compared
  private record BackupFile(String path, byte[] content, long positionBytes) {}

  /** A parsing or verification step that throws if a file is damaged. */
  private interface FileCheck<T> {
    T run() throws IOException;
  }

  private BackupReader(InputStream in, BackupVisitor visitor) {
    this.in = in;
    this.visitor = visitor;
  }

  /**
   * Reads and verifies an entire backup, passing its content to a visitor. Does not close the
   * stream.
   *
   * @return the manifest of the verified backup
   * @throws DamagedBackupException if the backup is corrupt or truncated, has trailing data, or has
   *     an unsupported version
   * @throws IOException if reading fails, or if {@code visitor} throws it
   */
  public static BackupManifest read(InputStream in, BackupVisitor visitor) throws IOException {
    return new BackupReader(in, visitor).read();
  }

  /** Reads only the header of a backup, without verifying the rest. */
  public static BackupHeader readHeader(InputStream in) throws IOException {
    return new BackupReader(in, BackupVisitor.DISCARD).readHeader();
  }

  private BackupHeader readHeader() throws IOException {
    BackupFile firstFile = readFile();
    if (!firstFile.path().equals(BackupFiles.HEADER)) {
      throw notABackup();
    }
    byte[] json = firstFile.content();
    BackupJson.requireSupportedVersion(
        checkFile(firstFile, () -> BackupJson.read(JsonNode.class, json, 0, json.length)));
    BackupHeader header =
        checkFile(firstFile, () -> BackupJson.read(BackupHeader.class, json, 0, json.length));
    if (mtimeSeconds != checkFile(firstFile, () -> createdAtSeconds(header))) {
      throw damaged(firstFile, "the file's modification time does not match created_at", null);
    }
    return header;
  }

  private BackupManifest read() throws IOException {
    BackupHeader header = readHeader();
    visitor.onHeader(header);
    BatchSequenceVerifier verifier = new BatchSequenceVerifier(header);
    BackupFile file = readFile();
    while (file.path().startsWith("topics/")) {
      BackupFile batchFile = file;
      ByteBuffer batches =
          checkFile(batchFile, () -> verifier.verifyFile(batchFile.path(), batchFile.content()));
      visitor.onBatches(verifier.topicIndex(), verifier.partition(), batches);
      file = readFile();
    }
    for (int number = 1; file.path().equals(BackupFiles.idFile(number)); number++) {
      readIds(file, header);
      file = readFile();
    }
    long groupCount = 0;
    for (int number = 1; file.path().equals(BackupFiles.groupFile(number)); number++) {
      groupCount += readGroups(file);
      file = readFile();
    }
    return readTrailer(file, verifier, groupCount);
  }

  private static long createdAtSeconds(BackupHeader header) throws DamagedBackupException {
    try {
      return Instant.parse(header.createdAt()).getEpochSecond();
    } catch (DateTimeException e) {
      throw new DamagedBackupException("created_at is not a valid timestamp", e);
    }
  }

  private void readIds(BackupFile file, BackupHeader header) throws IOException {
    ByteBuffer ids = ByteBuffer.wrap(file.content());
    if (ids.remaining() < 2 * Integer.BYTES) {
      throw damaged(file, "the file is truncated", null);
    }
    int topicIndex = ids.getInt();
    int partition = ids.getInt();
    if (topicIndex < 0
        || topicIndex >= header.topics().size()
        || partition < 0
        || partition >= header.topics().get(topicIndex).partitions().size()) {
      throw damaged(file, "the file refers to a partition that is not in the backup", null);
    }
    visitor.onIds(topicIndex, partition, ids);
  }

  private long readGroups(BackupFile file) throws IOException {
    byte[] lines = file.content();
    long groupCount = 0;
    int lineStart = 0;
    for (int position = 0; position < lines.length; position++) {
      if (lines[position] == '\n') {
        int start = lineStart;
        int end = position;
        visitor.onGroup(
            checkFile(file, () -> BackupJson.read(GroupCommits.class, lines, start, end)));
        groupCount++;
        lineStart = position + 1;
      }
    }
    if (lineStart < lines.length) {
      throw damaged(file, "the last line is not terminated", null);
    }
    return groupCount;
  }

  private BackupManifest readTrailer(
      BackupFile file, BatchSequenceVerifier verifier, long groupCount) throws IOException {
    if (!file.path().equals(BackupFiles.MANIFEST)) {
      throw damaged(file, "unexpected file", null);
    }
    BackupFile checksumFile = readFile();
    if (!checksumFile.path().equals(BackupFiles.MANIFEST_CHECKSUM)
        || !Arrays.equals(
            checksumFile.content(), BackupFiles.checksumFileContent(file.content()))) {
      throw damaged(file, "the checksum does not match " + BackupFiles.MANIFEST_CHECKSUM, null);
    }
    byte[] json = file.content();
    BackupManifest manifest =
        checkFile(file, () -> BackupJson.read(BackupManifest.class, json, 0, json.length));
    verifyDigests(manifest);
    for (String topic : verifier.finish()) {
      if (!manifest.deletedTopics().contains(topic)) {
        throw new DamagedBackupException("the backup is missing events of topic " + topic);
      }
    }
    if (manifest.groupCount() != groupCount) {
      throw new DamagedBackupException("the backup is missing consumer groups");
    }
    for (int i = 0; i < 2; i++) {
      if (!TarHeader.isZeroBlock(readFully(TarHeader.BLOCK_BYTES, "the end-of-archive marker"))) {
        throw new DamagedBackupException(
            "the backup is damaged: invalid end-of-archive marker before byte " + positionBytes);
      }
    }
    if (in.read() >= 0) {
      throw new DamagedBackupException(
          "unexpected data after the end of the backup, at byte %d".formatted(positionBytes));
    }
    return manifest;
  }

  private void verifyDigests(BackupManifest manifest) throws DamagedBackupException {
    var actual = digests.finishPart();
    for (int i = 0; i < Math.max(actual.size(), manifest.parts().size()); i++) {
      var expected = i < manifest.parts().size() ? manifest.parts().get(i) : actual.get(i);
      if (i >= actual.size() || i >= manifest.parts().size() || !actual.get(i).equals(expected)) {
        throw new DamagedBackupException(
            "the backup is damaged in %s: the size or SHA-256 does not match %s"
                .formatted(expected.name(), BackupFiles.MANIFEST));
      }
    }
  }

  private BackupFile readFile() throws IOException {
    long headerPosition = positionBytes;
    byte[] header =
        readFully(
            TarHeader.BLOCK_BYTES, headerPosition == 0 ? "the first tar header" : "a tar header");
    String path = TarHeader.path(header);
    long sizeBytes = TarHeader.sizeBytes(header);
    if (headerPosition == 0) {
      mtimeSeconds = TarHeader.mtimeSeconds(header);
    }
    if (!isValidTarHeader(header, path, sizeBytes)) {
      throw headerPosition == 0
          ? notABackup()
          : new DamagedBackupException(
              "the backup is damaged at byte %d: invalid tar header".formatted(headerPosition));
    }
    if (sizeBytes > BackupFiles.MAX_FILE_BYTES) {
      throw new DamagedBackupException(
          "the backup is damaged at byte %d: %s is too large".formatted(headerPosition, path));
    }
    BackupFile file = new BackupFile(path, readFully((int) sizeBytes, path), headerPosition);
    int paddingBytes = TarHeader.paddingBytes(sizeBytes);
    if (!Arrays.equals(readFully(paddingBytes, path), new byte[paddingBytes])) {
      throw damaged(file, "the padding after the file is not zero", null);
    }
    if (path.equals(BackupFiles.FAILURE)) {
      throw new DamagedBackupException(
          "the backup is incomplete because the server aborted it: "
              + new String(file.content(), StandardCharsets.UTF_8).strip());
    }
    if (!path.equals(BackupFiles.MANIFEST) && !path.equals(BackupFiles.MANIFEST_CHECKSUM)) {
      digests.add(path, file.content(), file.content().length);
    }
    return file;
  }

  private boolean isValidTarHeader(byte[] header, String path, long sizeBytes) {
    try {
      return mtimeSeconds >= 0
          && sizeBytes >= 0
          && Arrays.equals(header, TarHeader.encode(path, sizeBytes, mtimeSeconds));
    } catch (IllegalArgumentException e) {
      return false; // the writer cannot produce this path
    }
  }

  private byte[] readFully(int count, String description) throws IOException {
    byte[] bytes = in.readNBytes(count);
    positionBytes += bytes.length;
    if (bytes.length < count) {
      throw new DamagedBackupException(
          "the backup is truncated at byte %d, in %s".formatted(positionBytes, description));
    }
    return bytes;
  }

  /** Runs a check, and adds the file's path and position to any damage that it reports. */
  private static <T> T checkFile(BackupFile file, FileCheck<T> check) throws IOException {
    try {
      return check.run();
    } catch (CorruptBatchException | DamagedBackupException e) {
      throw damaged(file, String.valueOf(e.getMessage()), e);
    }
  }

  private static DamagedBackupException damaged(
      BackupFile file, String reason, @Nullable Exception cause) {
    String message =
        "the backup is damaged in %s, which starts at byte %d: %s"
            .formatted(file.path(), file.positionBytes(), reason);
    return cause == null
        ? new DamagedBackupException(message)
        : new DamagedBackupException(message, cause);
  }

  private static DamagedBackupException notABackup() {
    return new DamagedBackupException("not an Ottla backup");
  }
}
