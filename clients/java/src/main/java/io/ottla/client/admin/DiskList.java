package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * What takes the space in the data directories of all nodes. Immutable.
 *
 * @param disks one entry for each data directory
 * @param unavailableNodes the nodes whose directories are not all listed
 * @param json the JSON returned by the server
 */
@Experimental
public record DiskList(List<Usage> disks, List<Integer> unavailableNodes, String json) {
  /**
   * One data directory. Sizes count every replica in it.
   *
   * @param node the node id
   * @param directory the path on that node
   * @param freeBytes the free space of its disk
   * @param reserveBytes the free space below which new events are rejected
   * @param eventBytes the size of the segments of all topics
   * @param journalBytes the size of the Raft journals
   * @param checkpointBytes the size of the checkpoints
   * @param otherBytes the size of the server's other files
   * @param largestTopics the largest topics, in that order
   */
  public record Usage(
      int node,
      String directory,
      long freeBytes,
      long reserveBytes,
      long eventBytes,
      long journalBytes,
      long checkpointBytes,
      long otherBytes,
      List<TopicUsage> largestTopics) {
    static Usage of(Fields fields) {
      return new Usage(
          fields.integer("node"),
          fields.text("directory"),
          fields.number("free_bytes"),
          fields.number("reserve_bytes"),
          fields.number("event_bytes"),
          fields.number("journal_bytes"),
          fields.number("checkpoint_bytes"),
          fields.number("other_bytes"),
          fields.objects("largest_topics", TopicUsage::of));
    }
  }

  /**
   * The segments of one topic in a data directory.
   *
   * @param cluster the cluster name
   * @param name the topic name
   * @param sizeBytes their size
   */
  public record TopicUsage(String cluster, String name, long sizeBytes) {
    static TopicUsage of(Fields fields) {
      return new TopicUsage(
          fields.text("cluster"), fields.text("name"), fields.number("size_bytes"));
    }
  }

  static DiskList of(Fields fields) {
    return new DiskList(
        fields.require("disks").objects("disks", Usage::of),
        fields.integers("unavailable_nodes"),
        fields.json());
  }
}
