package io.ottla.torture.load;

import io.ottla.testkit.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.GroupLedger;
import io.ottla.torture.history.History;
import io.ottla.torture.history.Place;
import io.ottla.torture.run.Insistence;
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
 * The mixed load of a run: producers, readers and the members of a group per topic, from the first
 * server's start to the end. One owner, the attacker.
 */
public final class Workload {
  /** The name of the cluster that is attacked. */
  public static final String CLUSTER = "torture";

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration CREATE_TIMEOUT = Duration.ofSeconds(90);
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final int CONFLICT = 409;

  private final Site site;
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
    /** Returns the load that two processor cores can bear. */
    public static Size normal() {
      return new Size(8, 2, 3);
    }
  }

  /** Creates the clients' site and ledgers; no client runs yet. */
  public Workload(
      History history, Map<String, Integer> topics, Size size, SplittableRandom random) {
    this.site = new Site(history, topics, REQUEST_TIMEOUT);
    this.size = size;
    this.random = random;
    for (String topic : topics.keySet()) {
      ledgers.put(topic, new GroupLedger("group-" + topic, history.findings()));
    }
  }

  public Site site() {
    return site;
  }

  /**
   * Creates the cluster and the topics on an empty server. Every second topic is not compressed.
   */
  public void create(int brokers, ObjectNode topicSettings)
      throws IOException, InterruptedException {
    try (Api api = new Api(site.api().url(), CREATE_TIMEOUT)) {
      create(api, "/cluster", Api.object().put("name", CLUSTER).put("num_brokers", brokers));
      List<String> topics = site.topics();
      for (String topic : topics) {
        ObjectNode request = topicSettings.deepCopy().put("name", topic);
        request.put("partitions", site.partitions(topic));
        request.put("compression", topics.indexOf(topic) % 2 == 0 ? "lz4" : "none");
        create(api, "/topic", request);
      }
    }
  }

  /** Creates what is not there yet, unless an earlier try did so and was answered with 503. */
  private static void create(Api api, String path, ObjectNode wanted)
      throws IOException, InterruptedException {
    Api.Reply reply = Insistence.post(api, path, wanted);
    if (reply.status() != CONFLICT) {
      reply.expect(201);
    }
  }

  /** Starts every client. */
  public void start() {
    for (int i = 0; i < size.producers(); i++) {
      start(new Producer(site, random.split()));
    }
    for (int i = 0; i < size.readers(); i++) {
      start(new PartitionReads(site, random.split()));
    }
    ledgers.forEach(
        (topic, ledger) -> {
          for (int i = 0; i < size.membersPerGroup(); i++) {
            start(new GroupMember(site, topic, ledger, random.split()));
          }
        });
  }

  /** Starts a client. If it ends early, it has met an unexpected answer, which is a finding. */
  private void start(Runnable client) {
    threads.add(
        Thread.ofVirtual()
            .start(
                () -> {
                  try {
                    client.run();
                  } catch (RuntimeException | Error e) {
                    site.history().findings().add(Anomaly.UNEXPECTED_ANSWER, e.toString());
                  }
                }));
  }

  /** Checks that every commit that was acked is there. */
  public void lookAtCommits() throws IOException, InterruptedException {
    for (var entry : ledgers.entrySet()) {
      GroupMember.look(site.api(), entry.getKey(), entry.getValue(), site.history().findings());
    }
  }

  /** Ends every client, after its last request was answered or given up. */
  public void stop() throws InterruptedException {
    site.end();
    for (Thread thread : threads) {
      thread.join();
    }
    threads.clear();
  }

  /** Reads everything on the running server and judges the whole history. */
  public void readAllAndJudge() throws IOException, InterruptedException {
    FinalReader reader = new FinalReader(site.api(), site.history(), PATIENCE);
    for (Place place : site.places()) {
      reader.read(place);
    }
    lookAtCommits();
    site.history().judge();
  }

  /** Returns the number of commits that were acked. */
  public long commitCount() {
    return ledgers.values().stream().mapToLong(GroupLedger::commitCount).sum();
  }

  /** Prints how much the clients have done. */
  public void report() {
    History history = site.history();
    Run.say(
        "events: %,d acked, %,d refused, %,d unknown; %,d reads; %,d commits",
        history.ackedCount(),
        history.failedCount(),
        history.unknownCount(),
        history.readCount(),
        commitCount());
  }
}
