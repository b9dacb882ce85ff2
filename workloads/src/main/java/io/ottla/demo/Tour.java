package io.ottla.demo;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** Runs the chapters of the demo in order. Not thread-safe. */
final class Tour {
  private static final int PARTITIONS = 6;
  private static final int BATCH = 250;
  private static final int SMALL_BATCH = 25;
  private static final int GROUP_EVENTS = 600;

  private final Target target;
  private final Outage outage;
  private final Report report;
  private final List<Earthquake> earthquakes;
  private final Ledger ledger = new Ledger();
  private final TourProducer producer;
  private final Consumer consumer;

  Tour(Target target, Outage outage, Report report, List<Earthquake> earthquakes) {
    this.target = target;
    this.outage = outage;
    this.report = report;
    this.earthquakes = earthquakes;
    this.producer = new TourProducer(target, ledger);
    this.consumer = new Consumer(target);
  }

  /**
   * Runs all chapters.
   *
   * @param replicas the replica files, or empty for an external server, which also skips the
   *     restore
   */
  void run(Optional<Replicas> replicas) throws IOException, InterruptedException {
    int half = earthquakes.size() / 2;
    createCluster();
    publish(earthquakes.subList(0, half));
    readAndCommit();
    crashUnderLoad(earthquakes.subList(half, earthquakes.size()));
    recover();
    verify();
    new RetryChapter(target.api(), target.cluster(), report).run(earthquakes.subList(0, BATCH));
    runConsumerChapters();
    if (replicas.isPresent()) {
      compareFiles(replicas.get());
      new RestoreChapter(report, earthquakes.subList(0, BATCH)).run();
    }
  }

  private void createCluster() throws IOException, InterruptedException {
    report.chapter("Create a three-broker cluster and a topic");
    target
        .api()
        .create("/cluster", Api.object().put("name", target.cluster()).put("num_brokers", 3));
    target.createTopic(PARTITIONS);
    Wait wait = new Wait();
    TopicState topic = TopicState.await(target, Tour::hasThreeLeaders);
    double seconds = wait.elapsedSeconds();
    JsonNode cluster = target.api().get(target.clusterPath()).expect(200);
    ClusterTree.print(target, topic, report);
    report.check(
        cluster.path("brokers").size() == 3 && cluster.path("tolerated_failures").asInt() == 1,
        "three brokers, tolerating one failure",
        cluster);
    report.check(
        topic.partitions().size() == PARTITIONS
            && topic.partitions().stream().allMatch(partition -> partition.brokers().size() == 3),
        "six partitions with three replicas each",
        topic);
    report.check(
        hasThreeLeaders(topic),
        "every broker is the leader of some partitions, after %.1f s".formatted(seconds),
        topic.leaderCounts());
  }

  private static boolean hasThreeLeaders(TopicState topic) {
    return topic.leaderCounts().size() == 3;
  }

  private void publish(List<Earthquake> events) throws IOException, InterruptedException {
    report.chapter("Publish the first " + events.size() + " earthquakes, keyed by seismic network");
    publishInBatches(producer, events, BATCH);
    Map<Integer, Map<Long, Earthquake>> acked = ledger.byPartition();
    acked.forEach((partition, offsets) ->
        report.line(
            "partition %d   %4d events   keys %s"
                .formatted(
                    partition,
                    offsets.size(),
                    offsets.values().stream().map(Earthquake::key).distinct().sorted().toList())));
    report.check(
        ledger.ackCount() == events.size() && producer.offsetsAckedTwice() == 0,
        "each event is committed at a unique offset",
        ledger.ackCount() + " acknowledged");
    long stored = TopicState.await(target, t -> ledger.isCoveredBy(t.endOffsets())).eventCount();
    report.check(
        stored >= ledger.ackCount() && stored <= ledger.ackCount() + ledger.inDoubtCount(),
        "the partitions hold " + stored + " events in total",
        ledger.ackCount() + " acknowledged");
    checkKeys();
  }

  private void checkKeys() {
    Map<String, ?> partitions = ledger.partitionsByKey();
    report.check(
        ledger.partitionsByKey().values().stream()
            .allMatch(keyPartitions -> keyPartitions.size() == 1),
        "each of the " + partitions.size() + " keys maps to a single partition",
        partitions);
  }

  private void readAndCommit() throws IOException, InterruptedException {
    report.chapter("A consumer reads them and commits");
    consumer.readUntil(this::hasReadAllAcked);
    JsonNode committed = consumer.commit();
    report.line(
        "consumer %d, group %s: %d events in %d polls"
            .formatted(
                consumer.id(), consumer.group(), consumer.deliveries().size(), consumer.polls()));
    report.line("committed   %s".formatted(describe(committed)));
    report.check(
        consumer.deliveries().stream().allMatch(this::matchesAck),
        "every event has the acknowledged key, value and offset",
        "at least one event differs");
    checkCommitted(committed);
  }

  private boolean matchesAck(Delivery delivery) {
    Earthquake earthquake =
        ledger.byPartition().getOrDefault(delivery.partition(), Map.of()).get(delivery.offset());
    return earthquake == null ? ledger.inDoubtCount() > 0 : delivery.matches(earthquake);
  }

  private void checkCommitted(JsonNode committed) {
    boolean matches = true;
    for (JsonNode row : committed) {
      long offset = row.required("offset").asLong();
      matches &=
          offset == consumer.nextOffsets().getOrDefault(row.required("partition").asInt(), 0L);
    }
    report.check(
        matches && !committed.isEmpty(),
        "the committed offsets match the consumer's position",
        committed);
  }

  private static String describe(JsonNode committed) {
    StringBuilder text = new StringBuilder();
    for (JsonNode row : committed) {
      text.append(text.isEmpty() ? "" : "   ")
          .append(row.required("partition").asInt())
          .append(": ")
          .append(row.required("offset").asLong());
    }
    return text.toString();
  }

  private void crashUnderLoad(List<Earthquake> events) throws IOException, InterruptedException {
    TopicState before = TopicState.await(target, Tour::hasThreeLeaders);
    int broker = before.busiestBroker(outage::canCrash);
    int leaderCount = before.leaderCounts().get(broker);
    report.chapter(
        outage.displayName(broker) + ", the leader of " + leaderCount + " partitions, crashes");
    long committedBefore = committedEvents();
    AtomicBoolean published = new AtomicBoolean();
    TourProducer publisher = new TourProducer(target, ledger);
    FutureTask<Void> publishing =
        runAsync(() -> {
          try {
            publishAndCrash(publisher, events, broker);
          } finally {
            published.set(true);
          }
          return null;
        });
    consumer.readUntil(() -> published.get() && hasReadAllAcked());
    join(publishing);
    TopicState after = TopicState.await(target, t -> !t.leaderCounts().containsKey(broker));
    report.check(after.allPartitionsHaveLeaders(), "every partition has a leader", after);
    ClusterTree.print(target, after, report);
    report.line(
        "%d events sent during the failover, in %d requests; the slowest batch took %.1f s"
            .formatted(
                events.size(), publisher.attempts(), publisher.maxLatency().toMillis() / 1e3));
    report.check(
        !after.leaderCounts().containsKey(broker), "leadership moved to the other brokers", after);
    report.check(
        ledger.ackCount() == earthquakes.size() && publisher.offsetsAckedTwice() == 0,
        "publishing resumed, and each event is committed at a unique offset",
        ledger.ackCount() + " acknowledged");
    report.check(
        consumer.offsetErrors().isEmpty(),
        "the consumer kept reading, with no skipped or repeated offsets",
        consumer.offsetErrors());
    long committed = committedEvents();
    report.check(committed >= committedBefore, "no committed offsets were lost", committed);
    checkCommitted(consumer.commitByCursor());
  }

  private void publishAndCrash(TourProducer publisher, List<Earthquake> events, int broker)
      throws IOException, InterruptedException {
    int crashIndex = Math.ceilDiv(events.size() / 3, SMALL_BATCH) * SMALL_BATCH;
    publishInBatches(publisher, events.subList(0, crashIndex), SMALL_BATCH);
    FutureTask<Void> crash =
        runAsync(() -> {
          outage.crash(broker);
          return null;
        });
    publishInBatches(publisher, events.subList(crashIndex, events.size()), SMALL_BATCH);
    join(crash);
  }

  private static void publishInBatches(
      TourProducer publisher, List<Earthquake> events, int batchSize)
      throws IOException, InterruptedException {
    for (int from = 0; from < events.size(); from += batchSize) {
      publisher.publish(events.subList(from, Math.min(from + batchSize, events.size())));
    }
  }

  private boolean hasReadAllAcked() {
    return ledger.isCoveredBy(consumer.nextOffsets());
  }

  private long committedEvents() throws IOException, InterruptedException {
    long events = 0;
    for (JsonNode row : consumer.fetchOffsets()) {
      events += row.path("committed").asLong(0);
    }
    return events;
  }

  private void recover() throws IOException, InterruptedException {
    report.chapter("The crashed broker restarts");
    outage.recover();
    Wait wait = new Wait();
    TopicState topic = TopicState.await(target, t -> hasThreeLeaders(t) && t.replicasInSync());
    report.check(
        hasThreeLeaders(topic) && topic.replicasInSync(),
        "every replica has caught up, and all three brokers are leaders again, after %.1f s"
            .formatted(wait.elapsedSeconds()),
        topic);
    ClusterTree.print(target, topic, report);
  }

  private void verify() throws IOException, InterruptedException {
    report.chapter("Verify the contents of the topic");
    Verification result = Verification.await(target, ledger, earthquakes);
    report.line(
        "%d events acknowledged, %d stored, %d retried after an unknown outcome"
            .formatted(ledger.ackCount(), result.stored(), ledger.inDoubtCount()));
    report.check(
        ledger.ackCount() == earthquakes.size(),
        "all " + earthquakes.size() + " earthquakes are acknowledged",
        ledger.ackCount());
    report.check(
        result.lost().isEmpty(),
        "each is at its acknowledged offset: none lost, none changed",
        result.lost());
    report.check(
        result.unexpected().isEmpty()
            && result.stored() <= earthquakes.size() + ledger.inDoubtCount(),
        "the topic contains no other events",
        result.unexpected());
    report.check(
        result.outOfOrder().isEmpty(), "every key's events are in order", result.outOfOrder());
    checkKeys();
  }

  private void runConsumerChapters() throws IOException, InterruptedException {
    BalancedTopic topic = BalancedTopic.create(target.api(), target.cluster());
    new GroupChapter(topic, report, earthquakes.subList(0, GROUP_EVENTS)).run();
    new StreamChapter(topic, report).run(earthquakes.subList(GROUP_EVENTS, GROUP_EVENTS + BATCH));
  }

  private void compareFiles(Replicas replicas) throws IOException, InterruptedException {
    report.chapter("Compare the log files on disk");
    TopicState topic = TopicState.await(target, TopicState::replicasInSync);
    for (TopicState.Partition partition : topic.partitions()) {
      for (TopicState.Replica replica : partition.replicas()) {
        report.line("%,9d bytes   %s".formatted(replica.sizeBytes(), replicas.directory(replica)));
      }
    }
    for (TopicState.Partition partition : topic.partitions()) {
      Optional<String> difference = replicas.findDifference(partition);
      report.check(
          difference.isEmpty(),
          "partition " + partition.number() + ": all three replicas are byte-identical",
          difference.orElse(""));
    }
  }

  private static FutureTask<Void> runAsync(Callable<Void> work) {
    FutureTask<Void> task = new FutureTask<>(work);
    Thread.ofVirtual().start(task);
    return task;
  }

  private static void join(FutureTask<Void> task) throws IOException, InterruptedException {
    try {
      task.get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause().getMessage(), e.getCause());
    }
  }

  /** Prints a cluster as a tree: its brokers, and a topic's partitions with leader and replicas. */
  private static final class ClusterTree {
    private ClusterTree() {}

    static void print(Target target, TopicState topic, Report report)
        throws IOException, InterruptedException {
      JsonNode cluster = target.api().get(target.clusterPath()).expect(200);
      report.line("cluster %s".formatted(target.cluster()));
      for (JsonNode broker : cluster.required("brokers")) {
        int id = broker.required("id").asInt();
        report.line(
            "├─ broker %d   %-8s leads %d of %d partitions   %s"
                .formatted(
                    id,
                    broker.required("state").asString(),
                    topic.leaderCounts().getOrDefault(id, 0),
                    topic.partitions().size(),
                    broker.path("directory").asString()));
      }
      report.line("└─ topic %s".formatted(target.topic()));
      for (TopicState.Partition partition : topic.partitions()) {
        boolean last = partition.number() == topic.partitions().size() - 1;
        report.line(
            "   %s partition %d   leader %s   replicas %s   offsets %d to %d"
                .formatted(
                    last ? "└─" : "├─",
                    partition.number(),
                    partition.leader().isPresent() ? partition.leader().getAsInt() : "-",
                    partition.brokers().stream()
                        .map(String::valueOf)
                        .collect(Collectors.joining(" ")),
                    partition.startOffset(),
                    partition.endOffset()));
      }
    }
  }
}
