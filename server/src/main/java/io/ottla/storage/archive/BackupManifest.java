package io.ottla.storage.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * The trailer of a backup, with the checksums of all files that precede it. Immutable.
 *
 * @param parts the parts of the backup, in archive order
 * @param deletedTopics the topics that were deleted during the backup. They may be incomplete, so a
 *     restore skips them
 * @param groupCount the number of {@link GroupCommits} records
 */
public record BackupManifest(
    @JsonProperty("parts") List<Part> parts,
    @JsonProperty("deleted_topics") List<String> deletedTopics,
    @JsonProperty("groups") long groupCount) {
  public BackupManifest {
    parts = List.copyOf(parts);
    deletedTopics = List.copyOf(deletedTopics);
  }

  /**
   * A checksummed unit of the archive: all files of one directory, or a single top-level file.
   *
   * @param fileCount the number of files
   * @param sizeBytes the total size of the files
   * @param sha256 the SHA-256 of the concatenated file contents, in hexadecimal
   */
  public record Part(
      @JsonProperty("name") String name,
      @JsonProperty("files") long fileCount,
      @JsonProperty("bytes") long sizeBytes,
      @JsonProperty("sha256") String sha256) {}
}
