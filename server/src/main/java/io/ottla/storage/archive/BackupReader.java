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
 * Reads a backup and checks every bit of it. Needs no server, and no more memory than one file of
 * the backup. Has one owner and is used once.
 *
 * <h2>What is checked</h2>
 *
 * <ul>
 *   <li>Each header and each padding has exactly the bytes that the writer would make.
 *   <li>Each batch has its checksum, and begins where the one before it ends.
 *   <li>Each partition reaches from the start to the end in the heading, except in topics that were
 *       deleted meanwhile.
 *   <li>Each part has the size and SHA-256 in the manifest, and the manifest has its own.
 *   <li>Nothing follows the end.
 * </ul>
 */
public final class BackupReader {
  private final InputStream in;
  private final BackupContent content;
  private final PartSums sums = new PartSums();

  /** The number of bytes that were read. */
  private long positionBytes;

  /** The time of all files; -1 before the first. */
  private long seconds = -1;

  /** A file of the archive, with the position at which its header begins. */
  @SuppressWarnings("ArrayRecordComponent") // handed on, never compared
  private record BackupFile(String path, byte[] content, long positionBytes) {}

  /** A step that may find a file damaged. */
  private interface Check<T> {
    T run() throws IOException;
  }

  private BackupReader(InputStream in, BackupContent content) {
    this.in = in;
    this.content = content;
  }

  /**
   * Reads a backup to its end.
   *
   * @return the manifest of the backup, which is whole
   * @throws DamagedBackupException if the backup is damaged, cut short, extended or of another
   *     version
   * @throws IOException if the input fails, or {@code content} throws it
   */
  public static BackupManifest read(InputStream in, BackupContent content) throws IOException {
    return new BackupReader(in, content).read();
  }

  /** Reads only the heading of a backup. Whether the rest is whole is not known then. */
  public static BackupHeader heading(InputStream in) throws IOException {
    return new BackupReader(in, BackupContent.CHECKED_ONLY).heading();
  }

  private BackupHeader heading() throws IOException {
    BackupFile first = next();
    if (!first.path().equals(BackupFiles.HEADING)) {
      throw notABackup();
    }
    byte[] json = first.content();
    BackupJson.requireVersion(
        in(first, () -> BackupJson.read(JsonNode.class, json, 0, json.length)));
    BackupHeader heading =
        in(first, () -> BackupJson.read(BackupHeader.class, json, 0, json.length));
    if (seconds != in(first, () -> secondsOf(heading))) {
      throw damaged(first, "the time of the files is not that of the backup", null);
    }
    return heading;
  }

  private BackupManifest read() throws IOException {
    BackupHeader heading = heading();
    content.heading(heading);
    PartitionOrder order = new PartitionOrder(heading);
    BackupFile file = next();
    while (file.path().startsWith("topics/")) {
      BackupFile given = file;
      ByteBuffer batches = in(given, () -> order.take(given.path(), given.content()));
      content.batches(order.topic(), order.partition(), batches);
      file = next();
    }
    for (int number = 1; file.path().equals(BackupFiles.ids(number)); number++) {
      ids(file, heading);
      file = next();
    }
    long groups = 0;
    for (int number = 1; file.path().equals(BackupFiles.groups(number)); number++) {
      groups += groups(file);
      file = next();
    }
    return end(file, order, groups);
  }

  private static long secondsOf(BackupHeader heading) throws DamagedBackupException {
    try {
      return Instant.parse(heading.createdAt()).getEpochSecond();
    } catch (DateTimeException e) {
      throw new DamagedBackupException("created_at is not a time", e);
    }
  }

  private void ids(BackupFile file, BackupHeader heading) throws IOException {
    ByteBuffer ids = ByteBuffer.wrap(file.content());
    if (ids.remaining() < 2 * Integer.BYTES) {
      throw damaged(file, "it is cut short", null);
    }
    int topic = ids.getInt();
    int partition = ids.getInt();
    if (topic < 0
        || topic >= heading.topics().size()
        || partition < 0
        || partition >= heading.topics().get(topic).partitions().size()) {
      throw damaged(file, "it names no partition of the backup", null);
    }
    content.ids(topic, partition, ids);
  }

  private long groups(BackupFile file) throws IOException {
    byte[] lines = file.content();
    long groups = 0;
    int from = 0;
    for (int at = 0; at < lines.length; at++) {
      if (lines[at] == '\n') {
        int start = from;
        int end = at;
        content.group(in(file, () -> BackupJson.read(GroupCommits.class, lines, start, end)));
        groups++;
        from = at + 1;
      }
    }
    if (from < lines.length) {
      throw damaged(file, "the last line has no end", null);
    }
    return groups;
  }

  private BackupManifest end(BackupFile file, PartitionOrder order, long groups)
      throws IOException {
    if (!file.path().equals(BackupFiles.MANIFEST)) {
      throw damaged(file, "the file does not belong here", null);
    }
    BackupFile seal = next();
    if (!seal.path().equals(BackupFiles.SEAL)
        || !Arrays.equals(seal.content(), BackupFiles.seal(file.content()))) {
      throw damaged(file, "it does not have the checksum in " + BackupFiles.SEAL, null);
    }
    byte[] json = file.content();
    BackupManifest manifest =
        in(file, () -> BackupJson.read(BackupManifest.class, json, 0, json.length));
    compare(manifest);
    for (String topic : order.end()) {
      if (!manifest.deletedTopics().contains(topic)) {
        throw new DamagedBackupException("the backup lacks events of topic " + topic);
      }
    }
    if (manifest.groups() != groups) {
      throw new DamagedBackupException("the backup lacks consumer groups");
    }
    for (int i = 0; i < 2; i++) {
      if (!TarHeader.isZero(bytes(TarHeader.BLOCK_BYTES, "its end"))) {
        throw new DamagedBackupException(
            "the backup is damaged at its end, before byte " + positionBytes);
      }
    }
    if (in.read() >= 0) {
      throw new DamagedBackupException(
          "something follows the end of the backup, from byte %d on".formatted(positionBytes));
    }
    return manifest;
  }

  private void compare(BackupManifest manifest) throws DamagedBackupException {
    var found = sums.end();
    for (int i = 0; i < Math.max(found.size(), manifest.parts().size()); i++) {
      var wanted = i < manifest.parts().size() ? manifest.parts().get(i) : found.get(i);
      if (i >= found.size() || i >= manifest.parts().size() || !found.get(i).equals(wanted)) {
        throw new DamagedBackupException(
            "the backup is damaged in %s: its size or SHA-256 is not that in %s"
                .formatted(wanted.name(), BackupFiles.MANIFEST));
      }
    }
  }

  private BackupFile next() throws IOException {
    long at = positionBytes;
    byte[] header = bytes(TarHeader.BLOCK_BYTES, at == 0 ? "its heading" : "the next file");
    String path = TarHeader.path(header);
    long sizeBytes = TarHeader.sizeBytes(header);
    if (at == 0) {
      seconds = TarHeader.seconds(header);
    }
    if (!isHeader(header, path, sizeBytes)) {
      throw at == 0
          ? notABackup()
          : new DamagedBackupException(
              "the backup is damaged at byte %d: no file begins there".formatted(at));
    }
    if (sizeBytes > BackupFiles.MAX_FILE_BYTES) {
      throw new DamagedBackupException(
          "the backup is damaged at byte %d: %s is too large".formatted(at, path));
    }
    BackupFile file = new BackupFile(path, bytes((int) sizeBytes, path), at);
    int paddingBytes = TarHeader.paddingBytes(sizeBytes);
    if (!Arrays.equals(bytes(paddingBytes, path), new byte[paddingBytes])) {
      throw damaged(file, "there are bytes behind its end", null);
    }
    if (path.equals(BackupFiles.FAILURE)) {
      throw new DamagedBackupException(
          "the backup is not whole, since the server gave it up: "
              + new String(file.content(), StandardCharsets.UTF_8).strip());
    }
    if (!path.equals(BackupFiles.MANIFEST) && !path.equals(BackupFiles.SEAL)) {
      sums.add(path, file.content(), file.content().length);
    }
    return file;
  }

  private boolean isHeader(byte[] header, String path, long sizeBytes) {
    try {
      return seconds >= 0
          && sizeBytes >= 0
          && Arrays.equals(header, TarHeader.of(path, sizeBytes, seconds));
    } catch (IllegalArgumentException e) {
      return false; // no writer makes such a path
    }
  }

  private byte[] bytes(int count, String what) throws IOException {
    byte[] bytes = in.readNBytes(count);
    positionBytes += bytes.length;
    if (bytes.length < count) {
      throw new DamagedBackupException(
          "the backup is cut short: it ends at byte %d, within %s".formatted(positionBytes, what));
    }
    return bytes;
  }

  private static <T> T in(BackupFile file, Check<T> check) throws IOException {
    try {
      return check.run();
    } catch (CorruptBatchException | DamagedBackupException e) {
      throw damaged(file, String.valueOf(e.getMessage()), e);
    }
  }

  private static DamagedBackupException damaged(
      BackupFile file, String fact, @Nullable Exception cause) {
    String message =
        "the backup is damaged in %s, which begins at byte %d: %s"
            .formatted(file.path(), file.positionBytes(), fact);
    return cause == null
        ? new DamagedBackupException(message)
        : new DamagedBackupException(message, cause);
  }

  private static DamagedBackupException notABackup() {
    return new DamagedBackupException("this is not a backup of Ottla");
  }
}
