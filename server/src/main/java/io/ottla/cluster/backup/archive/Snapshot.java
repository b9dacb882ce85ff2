package io.ottla.cluster.backup.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The objects that hold one group's checkpoint and the files that it references. Immutable.
 *
 * <p>Invariant: a closed segment keeps its object in all later snapshots, and a damaged object is
 * uploaded again under its key. An entry that offloads the segment may therefore commit at any
 * later time.
 *
 * @param groupId the id of the Raft group, as recorded in the checkpoint
 * @param offloaded the objects of the segments that have no local file
 */
public record Snapshot(
    @JsonProperty("group_id") UUID groupId,
    @JsonProperty("checkpoint") ObjectRef checkpoint,
    @JsonProperty("partitions") List<StoredPartition> partitions,
    @JsonProperty("offloaded") List<ObjectRef> offloaded) {
  public Snapshot {
    partitions = List.copyOf(partitions);
    offloaded = List.copyOf(offloaded);
  }

  /**
   * The local files of one partition.
   *
   * @param directory relative to the broker directory
   * @param metadata the text of the file that identifies the directory
   * @param files the segments and abort indexes that are not empty
   */
  public record StoredPartition(
      @JsonProperty("topic_id") UUID topicId,
      @JsonProperty("partition") int partition,
      @JsonProperty("directory") String directory,
      @JsonProperty("metadata") String metadata,
      @JsonProperty("files") List<StoredFile> files) {
    public StoredPartition {
      files = List.copyOf(files);
    }

    /** Returns the object with a verified copy of the whole segment, if there is one. */
    public Optional<ObjectRef> objectOf(SegmentSummary segment) {
      return fileOf(segment).filter(file -> !file.isCorrupt()).map(StoredFile::object);
    }

    /** Returns whether the segment failed verification when it was stored. */
    public boolean isCorrupt(SegmentSummary segment) {
      return fileOf(segment).filter(StoredFile::isCorrupt).isPresent();
    }

    private Optional<StoredFile> fileOf(SegmentSummary segment) {
      String name = SegmentNames.fileName(segment, SegmentNames.LOG_SUFFIX);
      return files.stream()
          .filter(file -> file.name().equals(name))
          .filter(file -> file.sizeBytes() == segment.sizeBytes())
          .filter(file -> file.version() == segment.lastAppendTimeMs())
          .findFirst();
    }
  }

  /**
   * A file, which is the first {@code sizeBytes} of its object. In the object of an intact segment,
   * the indexes follow.
   *
   * @param version distinguishes files of equal name and size: the last append time of a segment,
   *     or the end offset of an abort index
   * @param isCorrupt whether the file failed verification, and was stored for its intact parts
   */
  public record StoredFile(
      @JsonProperty("name") String name,
      @JsonProperty("size_bytes") long sizeBytes,
      @JsonProperty("version") long version,
      @JsonProperty("corrupt") boolean isCorrupt,
      @JsonProperty("object") ObjectRef object) {
    /** Estimates the heap for this record in a map. */
    public long heapBytes() {
      return ArchiveMemory.heapBytesOf(name) + object.heapBytes();
    }
  }

  /** Returns every object that this snapshot references. */
  public List<ObjectRef> objects() {
    List<ObjectRef> objects = new ArrayList<>(List.of(checkpoint));
    partitions.forEach(partition -> partition.files().forEach(file -> objects.add(file.object())));
    objects.addAll(offloaded);
    return objects;
  }

  /** Returns the content of this snapshot's own object. */
  public byte[] toBytes() {
    return ArchiveJson.encode(this);
  }
}
