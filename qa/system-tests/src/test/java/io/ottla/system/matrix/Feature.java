package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.function.Executable;

/** A column of the matrix. Each instance serves one cell, and has its own topic. */
abstract class Feature implements AutoCloseable {
  final MatrixServer server;
  final Caller admin;
  final TestTopic topic;

  /** The queue that is named after the topic. It exists only if the feature creates it. */
  final TestQueue queue;

  Feature(TestTopic topic) {
    this.server = topic.server();
    this.admin = server.admin();
    this.topic = topic;
    this.queue = new TestQueue(admin, topic.name());
  }

  /** Creates the feature's state in the topic, which is empty and has one partition. */
  abstract void arrange() throws Exception;

  /**
   * Returns the checks of one cell, in the order in which they run. They cover both the arranged
   * state and further progress. Implement this as a switch without a default. If an operation does
   * not apply, return {@code Assumptions.abort(reason)}.
   */
  abstract List<Executable> checksAfter(Operation operation);

  /** Returns the offset of the first unfinished job, at which retention stops. */
  long heldOffset() {
    return Long.MAX_VALUE;
  }

  /**
   * Deletes the queue if the feature also works without one, so that the topic can be compacted.
   */
  void allowCompaction() throws Exception {}

  /** Checks that the topic's queue has prevented compaction. */
  final void compactionIsRejected() throws Exception {
    assertProblem(topic.lastChange(), 422, "topic_compacted");
    assertThat(topic.describe().required("cleanup_policy").asString()).isEqualTo("delete");
  }

  /**
   * Checks that the queue delivers a new event from the topic's last partition, and nothing else.
   */
  final void deliversNewEvent() throws Exception {
    topic.publish(topic.event("next").put("partition", topic.lastPartition()));
    queue.assertDelivers("next");
  }

  /** Returns a check that a search finds exactly these values. */
  final Executable searchFinds(String... expected) {
    return () -> assertThat(topic.search()).containsExactlyInAnyOrder(expected);
  }

  /** Returns a check that the stream of {@link Operation#STREAM} begins with these values. */
  final Executable streamDelivers(String... expected) {
    return () -> assertThat(topic.readStream(expected.length)).containsExactly(expected);
  }

  /** Releases the feature's clients. */
  @Override
  public void close() {}
}
