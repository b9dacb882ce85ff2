package io.ottla.torture.load;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.GroupLedger;
import io.ottla.torture.history.History;
import io.ottla.torture.history.PartitionRef;
import io.ottla.torture.run.RetryingRequests;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import tools.jackson.databind.node.ObjectNode;

/**
 * The mixed workload of a run: producers, partition readers and one consumer group per topic. It
 * keeps running across server restarts. Controlled by the fault injection thread only.
 */
public final class Workload {
  /** The name of the cluster under test. */
  public static final String CLUSTER = "torture";

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration CREATE_TIMEOUT = Duration.ofSeconds(90);
  private static final Duration FINAL_READ_TIMEOUT = Duration.ofSeconds(30);

  private static final int CONFLICT = 409;

  private final WorkloadContext context;
  private final Map<String, GroupLedger> ledgers = new TreeMap<>();
  private final SplittableRandom random;
  private final Size size;
  private final List<Thread> threads = new ArrayList<>();

  /**
   * The number of clients of each kind.
   *
   * @param membersPerGroup the number of members of each group; every topic has one group
   */
  public record Size(int producers, int readers, int membersPerGroup) {
    /** Returns the default size, which two CPU cores can sustain. */
    public static Size normal() {
      return new Size(8, 2, 3);
    }
  }

  /** Creates the workload without starting any clients. */
  public Workload(
      History history, Map<String, Integer> topics, Size size, SplittableRandom random) {
    this.context = new WorkloadContext(history, topics, REQUEST_TIMEOUT);
    this.size = size;
    this.random = random;
    for (String topic : topics.keySet()) {
      ledgers.put(topic, new GroupLedger("group-" + topic, history.findings()));
    }
  }

  public WorkloadContext context() {
    return context;
  }

  /**
   * Creates the cluster and the topics on an empty server. Topics alternate between LZ4 and no
   * compression.
   */
  public void create(int brokers, ObjectNode topicSettings)
      throws IOException, InterruptedException {
    try (Api api = new Api(context.api().url(), CREATE_TIMEOUT)) {
      create(api, "/cluster", Api.object().put("name", CLUSTER).put("num_brokers", brokers));
      List<String> topics = context.topics();
      for (String topic : topics) {
        ObjectNode request = topicSettings.deepCopy().put("name", topic);
        request.put("partitions", context.partitionCount(topic));
        request.put("compression", topics.indexOf(topic) % 2 == 0 ? "lz4" : "none");
        create(api, "/topic", request);
      }
    }
  }

  /**
   * Creates a resource. Accepts a 409, because an earlier attempt that returned 503 may have
   * succeeded.
   */
  private static void create(Api api, String path, ObjectNode request)
      throws IOException, InterruptedException {
    Api.Reply reply = RetryingRequests.post(api, path, request);
    if (reply.status() != CONFLICT) {
      reply.expect(201);
    }
  }

  /** Starts every client. */
  public void start() {
    for (int i = 0; i < size.producers(); i++) {
      start(new Producer(context, random.split()));
    }
    for (int i = 0; i < size.readers(); i++) {
      start(new RandomReader(context, random.split()));
    }
    ledgers.forEach((topic, ledger) -> {
      for (int i = 0; i < size.membersPerGroup(); i++) {
        start(new GroupMember(context, topic, ledger, random.split()));
      }
    });
  }

  /**
   * Starts a client thread. An uncaught exception indicates an unexpected response and is recorded
   * as an anomaly.
   */
  private void start(Runnable client) {
    threads.add(
        Thread.ofVirtual()
            .start(() -> {
              try {
                client.run();
              } catch (RuntimeException | Error e) {
                context.history().findings().add(Anomaly.UNEXPECTED_RESPONSE, e.toString());
              }
            }));
  }

  /** Verifies that no acknowledged offset commit was lost. */
  public void verifyCommits() throws IOException, InterruptedException {
    for (var entry : ledgers.entrySet()) {
      GroupMember.verifyCommits(
          context.api(), entry.getKey(), entry.getValue(), context.history().findings());
    }
  }

  /** Stops all clients and waits for their last requests to complete or time out. */
  public void stop() throws InterruptedException {
    context.stop();
    for (Thread thread : threads) {
      thread.join();
    }
    threads.clear();
  }

  /** Reads all data from the running server and verifies the complete history. */
  public void readAllAndVerify() throws IOException, InterruptedException {
    FinalReader reader = new FinalReader(context.api(), context.history(), FINAL_READ_TIMEOUT);
    for (PartitionRef partition : context.allPartitions()) {
      reader.read(partition);
    }
    verifyCommits();
    context.history().verify();
  }

  /** Returns the number of commits that were acked. */
  public long commitCount() {
    return ledgers.values().stream().mapToLong(GroupLedger::commitCount).sum();
  }

  /** Prints the event, read and commit counts. */
  public void report() {
    History history = context.history();
    Run.print(
        "events: %,d acked, %,d failed, %,d unknown; %,d reads; %,d commits",
        history.ackedCount(),
        history.failedCount(),
        history.unknownCount(),
        history.readCount(),
        commitCount());
  }
}
