package io.ottla.storage.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * The last description in a backup, which seals everything before it. Immutable.
 *
 * @param parts the parts of the backup, in their order
 * @param deletedTopics the topics that were deleted while the backup was made. Some of their events
 *     may be missing, and a restore leaves these topics out
 * @param groups the number of consumer groups
 */
public record BackupManifest(
    @JsonProperty("parts") List<Part> parts,
    @JsonProperty("deleted_topics") List<String> deletedTopics,
    @JsonProperty("groups") long groups) {
  public BackupManifest {
    parts = List.copyOf(parts);
    deletedTopics = List.copyOf(deletedTopics);
  }

  /**
   * The files of one directory, or one file at the top.
   *
   * @param files the number of files
   * @param bytes the size of all files together
   * @param sha256 the SHA-256 of the files' bytes, one file after the other, in hexadecimal
   */
  public record Part(
      @JsonProperty("name") String name,
      @JsonProperty("files") long files,
      @JsonProperty("bytes") long bytes,
      @JsonProperty("sha256") String sha256) {}
}
