package io.ottla.service.consumer.offset;

import java.util.List;

/** The positions that a seek has moved. */
public record SeekResult(long consumerId, String group, List<SoughtOffset> positions) {
  /**
   * The consumer's position in one partition.
   *
   * @param offset the next offset to read
   */
  public record SoughtOffset(String topic, int partition, long offset) {}
}
