package io.ottla.service.produce;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.append.ScriptedGroup;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.security.authorization.Owner;
import io.ottla.service.produce.ProduceEvents.StreamRequest;
import io.ottla.service.produce.ProduceStream.CommittedRange;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import io.ottla.service.produce.ProduceStream.Progress;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.record.Compression;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests streaming produce requests. Background threads complete the proposals of the scripted data
 * groups and can inject random failures.
 */
class ProduceStreamTest {
  private static final int PARTITIONS = 4;

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final ScriptedCluster cluster = new ScriptedCluster();
  private final UUID topicId =
      cluster.createTopic(
          "liked",
          PARTITIONS,
          TopicConfig.defaults(-1)
              .withSegmentBytes(1 << 20)
              .withCompression(Compression.LZ4)
              .withMaxRecordBytes(1000));
  private final long producerId =
      ((MetadataResult.ProducerRegistered)
              cluster.applyCommand(new MetadataCommand.RegisterProducer("web-1", Owner.ANONYMOUS)))
          .producer()
          .id();
  private final ProduceEvents service = new ProduceEvents(cluster, InstantSource.system());
  private volatile boolean injectFaults;
  private volatile boolean closed;
  private final List<Thread> responders =
      List.of(
          Thread.ofVirtual().start(() -> completeProposals(cluster.first, new Random(seed + 1))),
          Thread.ofVirtual().start(() -> completeProposals(cluster.second, new Random(seed + 2))));

  private void completeProposals(ScriptedGroup group, Random faultRandom) {
    try {
      while (!closed) {
        ScriptedGroup.Submission entry = group.poll(10);
        if (entry != null) {
          switch (injectFaults ? faultRandom.nextInt(6) : 5) {
            case 0 -> entry.reject();
            case 1 -> entry.completeAsUnknown(true);
            case 2 -> entry.completeAsUnknown(false);
            default -> entry.succeed();
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @AfterEach
  void close() throws InterruptedException {
    closed = true;
    for (Thread thread : responders) {
      thread.join();
    }
    cluster.close();
  }

  @Test
  void appendsEventsInOrderAndReportsProgress() {
    ProduceStream stream = open(Optional.empty());

    assertThat(stream.append(body("x", 0, 10))).isEmpty();
    assertThat(stream.append(body("x", 10, 30))).isEmpty();
    assertThat(stream.finish()).isEmpty();

    assertThat(stream.progress().count()).isEqualTo(30);
    assertThat(stream.progress()).isEqualTo(expectedProgress("x", 30));
    for (int partition = 0; partition < PARTITIONS; partition++) {
      assertThat(loggedValues(partition)).isEqualTo(expectedValues("x", 30, partition));
    }
  }

  @Test
  @Tag("merge")
  void retriedBodyResumesRegardlessOfChunkBoundaries() {
    injectFaults = true;
    for (int body = 0; body < 60; body++) {
      String name = "b" + body;
      int lines = 1 + random.nextInt(200);
      Optional<ProducerSequence> sequence = Optional.of(new ProducerSequence(producerId, body));
      ProduceStream lastAttempt = null;
      for (boolean done = false; !done; ) {
        int linesToSend = random.nextInt(3) == 0 ? random.nextInt(lines + 1) : lines;
        lastAttempt = open(sequence);
        boolean sent = send(lastAttempt, name, linesToSend, () -> random.nextInt(20) == 0);
        done = sent && linesToSend == lines && lastAttempt.finish().isEmpty();
      }
      ProduceStream retry = open(sequence);
      assertThat(send(retry, name, lines, () -> false)).as("seed %d", seed).isTrue();
      assertThat(retry.finish()).as("seed %d", seed).isEmpty();

      assertThat(lastAttempt.progress())
          .as("seed %d", seed)
          .isEqualTo(expectedProgress(name, lines));
      assertThat(retry.progress()).as("seed %d", seed).isEqualTo(lastAttempt.progress());
      for (int partition = 0; partition < PARTITIONS; partition++) {
        assertThat(loggedValues(partition).stream().filter(value -> value.startsWith(name + "-")))
            .as("seed %d", seed)
            .isEqualTo(expectedValues(name, lines, partition));
      }
    }
  }

  /**
   * Sends the first {@code lines} lines of a body in chunks of random size, interleaved with events
   * from other streams.
   *
   * @return false if an append failed or a disconnect was simulated
   */
  private boolean send(
      ProduceStream stream, String name, int lines, BooleanSupplier shouldDisconnect) {
    int from = 0;
    while (from < lines) {
      int to = Math.min(lines, from + 1 + random.nextInt(60));
      if (shouldDisconnect.getAsBoolean() || stream.append(body(name, from, to)).isPresent()) {
        return false;
      }
      if (random.nextInt(4) == 0) {
        open(Optional.empty()).append(body("other", 0, 5));
      }
      from = to;
    }
    return true;
  }

  @Test
  void rejectsDifferentBodyWithSameSequence() {
    ProducerSequence sequence = new ProducerSequence(producerId, 5);
    ProduceStream first = open(Optional.of(sequence));
    assertThat(first.append(body("x", 0, 40))).isEmpty();
    int countBefore = totalEvents();

    List<NumberedEvent> changed = body("x", 0, 40);
    changed.set(17, new NumberedEvent(17, event("changed", 17)));
    List<NumberedEvent> missingLine = body("x", 0, 40);
    missingLine.remove(20);
    List<NumberedEvent> shifted = body("x", 1, 41);

    for (List<NumberedEvent> otherBody : List.of(changed, missingLine, shifted)) {
      ProduceStream stream = open(Optional.of(sequence));
      ServiceError error = stream.append(otherBody).orElseThrow();
      assertThat(error.code()).isEqualTo(ErrorCode.SEQUENCE_REUSED);
      assertThat(error.mayBeAppended()).contains(false);
      assertThat(stream.progress().count()).isLessThan(40);
    }
    assertThat(totalEvents()).isEqualTo(countBefore);
  }

  @Test
  void rejectsShorterBodyWithSameSequenceOnFinish() {
    ProducerSequence sequence = new ProducerSequence(producerId, 5);
    assertThat(open(Optional.of(sequence)).append(body("x", 0, 40))).isEmpty();

    ProduceStream shorter = open(Optional.of(sequence));
    assertThat(shorter.append(body("x", 0, 20))).isEmpty();

    assertThat(shorter.finish().orElseThrow().code()).isEqualTo(ErrorCode.SEQUENCE_REUSED);
    assertThat(shorter.progress().count()).isZero();
    assertThat(totalEvents()).isEqualTo(40);
  }

  @Test
  void longerBodyWithSameSequenceAppendsRemainingLines() {
    ProducerSequence sequence = new ProducerSequence(producerId, 5);
    assertThat(open(Optional.of(sequence)).append(body("x", 0, 40))).isEmpty();

    ProduceStream longer = open(Optional.of(sequence));
    assertThat(longer.append(body("x", 0, 50))).isEmpty();
    assertThat(longer.finish()).isEmpty();

    assertThat(longer.progress()).isEqualTo(expectedProgress("x", 50));
  }

  @Test
  void retryRoutesKeylessLinesToSamePartitions() {
    ProducerSequence sequence = new ProducerSequence(producerId, 6);
    List<NumberedEvent> lines = new ArrayList<>();
    for (int line = 0; line < 10; line++) {
      lines.add(new NumberedEvent(line, keyless("x-" + line)));
    }
    ProduceStream partial = open(Optional.of(sequence));
    assertThat(partial.append(lines.subList(0, 5))).isEmpty();
    assertThat(open(Optional.empty()).append(List.of(new NumberedEvent(0, keyless("other")))))
        .isEmpty();

    ProduceStream complete = open(Optional.of(sequence));
    assertThat(complete.append(lines)).isEmpty();
    assertThat(complete.finish()).isEmpty();

    assertThat(complete.progress().count()).isEqualTo(10);
    assertThat(loggedValues(2)).containsExactly("x-0", "x-4", "x-8");
    assertThat(loggedValues(3)).containsExactly("x-1", "x-5", "x-9");
    assertThat(loggedValues(0)).containsExactly("x-2", "other", "x-6");
    assertThat(loggedValues(1)).containsExactly("x-3", "x-7");
  }

  private static Event keyless(String value) {
    return new Event(null, null, utf8(value), List.of(), Event.NO_TIMESTAMP);
  }

  @Test
  void rejectsUnknownProducerBeforeReadingBody() {
    ServiceError error =
        errorOf(() ->
            service.openStream(
                new StreamRequest(
                    Optional.empty(),
                    "liked",
                    HangTimeout.DURATION,
                    Optional.of(new ProducerSequence(producerId + 1, 0)))));

    assertThat(error.code()).isEqualTo(ErrorCode.UNKNOWN_PRODUCER);
    assertThat(error.mayBeAppended()).contains(false);
  }

  @Test
  void concurrentRetriesAppendEachLineOnce() throws InterruptedException {
    injectFaults = true;
    ProducerSequence sequence = new ProducerSequence(producerId, 9);
    List<Thread> senders = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      Random chunkRandom = new Random(seed + 10 + i);
      senders.add(Thread.ofVirtual().start(() -> sendUntilSuccess(sequence, chunkRandom)));
    }
    for (Thread thread : senders) {
      thread.join();
    }

    for (int partition = 0; partition < PARTITIONS; partition++) {
      assertThat(loggedValues(partition))
          .as("seed %d", seed)
          .isEqualTo(expectedValues("x", 300, partition));
    }
  }

  private void sendUntilSuccess(ProducerSequence sequence, Random chunkRandom) {
    while (true) {
      ProduceStream stream = open(Optional.of(sequence));
      int from = 0;
      while (from < 300) {
        int to = Math.min(300, from + 1 + chunkRandom.nextInt(30));
        if (stream.append(body("x", from, to)).isPresent()) {
          break;
        }
        from = to;
      }
      if (from == 300) {
        return;
      }
    }
  }

  @Test
  void rejectsInvalidEventsAndInternalTopicBeforeAppending() {
    ProduceStream stream = open(Optional.empty());
    byte[] large = new byte[1001];

    stream.validate(event("x", 1));
    assertThat(
            errorOf(() ->
                    stream.validate(new Event(null, null, ByteBuffer.wrap(large), List.of(), 1)))
                .code())
        .isEqualTo(ErrorCode.RECORD_TOO_LARGE);
    assertThat(errorOf(() -> stream.validate(new Event(4, null, null, List.of(), 1))).code())
        .isEqualTo(ErrorCode.PARTITION_OUT_OF_RANGE);
    assertThat(
            errorOf(() ->
                    service.openStream(
                        new StreamRequest(
                            Optional.empty(),
                            "__consumer_offsets",
                            HangTimeout.DURATION,
                            Optional.empty())))
                .code())
        .isEqualTo(ErrorCode.INTERNAL_TOPIC);
  }

  private ProduceStream open(Optional<ProducerSequence> sequence) {
    return service.openStream(
        new StreamRequest(Optional.empty(), "liked", HangTimeout.DURATION, sequence));
  }

  private static List<NumberedEvent> body(String name, int from, int to) {
    List<NumberedEvent> events = new ArrayList<>();
    for (int line = from; line < to; line++) {
      events.add(new NumberedEvent(line, event(name, line)));
    }
    return events;
  }

  /**
   * Creates the event for a line. Every third line has a key; the others specify their partition.
   */
  private static Event event(String name, int line) {
    return new Event(
        line % 3 == 0 ? null : line % PARTITIONS,
        line % 3 == 0 ? utf8("key" + line) : null,
        utf8(name + "-" + line),
        List.of(),
        Event.NO_TIMESTAMP);
  }

  private static int partitionOf(int line) {
    return line % 3 == 0
        ? Partitioner.partitionForKey(utf8("key" + line), PARTITIONS)
        : line % PARTITIONS;
  }

  private static List<String> expectedValues(String name, int lines, int partition) {
    List<String> values = new ArrayList<>();
    for (int line = 0; line < lines; line++) {
      if (partitionOf(line) == partition) {
        values.add(name + "-" + line);
      }
    }
    return values;
  }

  /**
   * Returns the progress of a fully committed body, with the offsets looked up in the partition
   * logs.
   */
  private Progress expectedProgress(String name, int lines) {
    SortedMap<Integer, CommittedRange> ranges = new TreeMap<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      List<String> log = loggedValues(partition);
      List<String> values = expectedValues(name, lines, partition);
      if (!values.isEmpty()) {
        ranges.put(
            partition,
            new CommittedRange(
                log.indexOf(values.getFirst()), log.indexOf(values.getLast()), values.size()));
      }
    }
    return new Progress(lines, ranges, 0, OptionalLong.empty());
  }

  private int totalEvents() {
    int total = 0;
    for (int partition = 0; partition < PARTITIONS; partition++) {
      total += loggedValues(partition).size();
    }
    return total;
  }

  private List<String> loggedValues(int partition) {
    ScriptedGroup group = partition % 2 == 0 ? cluster.first : cluster.second;
    return group.values.getOrDefault(new PartitionId(topicId, partition), List.of());
  }

  private static ByteBuffer utf8(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }
}
