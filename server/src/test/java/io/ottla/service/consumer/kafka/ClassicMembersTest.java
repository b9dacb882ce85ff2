package io.ottla.service.consumer.kafka;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.GroupDescription;
import io.ottla.service.consumer.kafka.GroupOffsets.CommitOutcome;
import io.ottla.service.consumer.kafka.GroupOffsets.KafkaCommit;
import io.ottla.service.consumer.kafka.GroupOffsets.KafkaCommitRequest;
import io.ottla.service.consumer.poll.PollEvents;
import io.ottla.service.consumer.poll.PollEvents.PollRequest;
import io.ottla.service.consumer.poll.PollEvents.PollRequest.AutoCommit;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.Heartbeat;
import io.ottla.state.group.classic.ClassicRequest.Join;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.Leave;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.ClassicRequest.Sync;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.classic.KafkaGroupReply.Rejected;
import io.ottla.state.group.classic.KafkaGroupReply.SyncResult;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members of classic groups as threads, over a real deployment of three brokers. */
class ClassicMembersTest {
  private static final int PARTITIONS = 6;
  private static final int MEMBERS = 5;
  private static final String TOPIC = "t";

  /** The number of commits that were answered. */
  private static final AtomicInteger COMMITS = new AtomicInteger();

  @TempDir static Path data;
  private static TestDeployment deployment;
  private static Services uses;

  @BeforeAll
  static void open() throws IOException {
    deployment = TestDeployment.open(data);
    deployment.createCluster("c1", 3);
    deployment.createTopic(TOPIC, PARTITIONS);
    uses = Services.of(deployment.deployment(), InstantSource.system());
  }

  @AfterAll
  static void close() throws IOException {
    uses.close();
    deployment.close();
  }

  @Test
  void membersOfBothProtocolsSeeEachOthersCommitsButDoNotMix() throws InterruptedException {
    Member member = new Member("g", "a");
    member.enter();
    member.commit(0, 0);

    assertThat(error(createConsumer("g")).code()).isEqualTo(ErrorCode.GROUP_PROTOCOL);
    assertThat(error(uses.deleteGroup(Permissions.ALL).delete(Optional.empty(), "g")).code())
        .isEqualTo(ErrorCode.GROUP_ACTIVE);
    GroupDescription seen = value(uses.describeGroups(Permissions.ALL).one(Optional.empty(), "g"));
    assertThat(seen.protocol()).isEqualTo("classic");
    assertThat(seen.members()).hasSize(1);
    assertThat(seen.members().getFirst().client().id()).contains("a");
    assertThat(seen.members().getFirst().assignment()).hasSize(PARTITIONS);
    assertThat(
            value(
                uses.describeConsumers(Permissions.ALL)
                    .lastSeen(Optional.empty(), Optional.of("g"), 10)))
        .singleElement()
        .satisfies(
            consumer -> {
              assertThat(consumer.client())
                  .isEqualTo(new MemberClient(Optional.of("a"), Optional.of("h")));
              assertThat(consumer.partitions()).isEqualTo(PARTITIONS);
            });

    member.leave();
    long consumer = value(createConsumer("g")).consumerId();
    assertThat(refused(member.join())).isEqualTo(KafkaGroupError.INCONSISTENT_PROTOCOL);
    assertThat(value(uses.groupOffsets(Permissions.ALL).fetch(cluster(), "g"))).hasSize(1);
    value(uses.consumers(Permissions.ALL).delete(consumer));
    value(uses.coordinatedGroups(Permissions.ALL).delete(cluster(), "g"));
    assertThat(error(uses.coordinatedGroups(Permissions.ALL).describe(cluster(), "g")).code())
        .isEqualTo(ErrorCode.GROUP_NOT_FOUND);
  }

  @Test
  void aReaderOverHttpGoesOnAtTheEndIfACommitLiesBeyondIt() {
    Member member = new Member("beyond", "a");
    member.enter();
    for (int i = 0; i < PARTITIONS; i++) {
      assertThat(member.commit(i, 1_000_000)).isTrue();
    }
    member.leave();
    long consumer = value(createConsumer("beyond")).consumerId();
    poll(consumer);
    List<Event> events =
        List.of(new Event(0, null, Member.bytes("1"), List.of(), Event.NO_TIMESTAMP));
    value(
        uses.produceEvents(Permissions.ALL)
            .produce(
                new ProduceRequest(
                    Optional.empty(), TOPIC, events, Duration.ofSeconds(20), Optional.empty())));

    assertThat(poll(consumer).records()).hasSize(1);
  }

  private static PollResult poll(long consumer) {
    return value(
        uses.pollEvents(Permissions.ALL)
            .poll(
                new PollRequest(
                    Optional.empty(),
                    Optional.empty(),
                    Optional.of(consumer),
                    Optional.empty(),
                    new StartFrom.Earliest(),
                    Optional.empty(),
                    new AutoCommit(Optional.of(false), Duration.ofSeconds(1)),
                    PollEvents.DEFAULT_SESSION_TIMEOUT,
                    new ReadLimits(500, 1 << 20, Duration.ofSeconds(5)),
                    Set.of(),
                    MemberClient.UNKNOWN)));
  }

  @Test
  void threadsThatComeAndGoNeverShareAPartitionAndNeverLoseACommitThroughFailOver()
      throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    String group = "random";
    AtomicBoolean ends = new AtomicBoolean();
    Map<String, String> owners = new ConcurrentHashMap<>();
    Map<Integer, Long> committed = new ConcurrentHashMap<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> members = new ArrayList<>();
      for (int i = 0; i < MEMBERS; i++) {
        Member member = new Member(group, "m" + i);
        Random random = new Random(seed + i);
        members.add(
            threads.submit(
                () -> {
                  member.live(random, owners, committed, ends);
                  return null;
                }));
      }
      int coordinator = GroupCoordinators.dataGroupOf(group, 3);
      for (int i = 0; i < 2; i++) {
        int before = COMMITS.get();
        await().atMost(Duration.ofSeconds(60)).until(() -> COMMITS.get() > before + 20);
        var leadership = cluster().dataGroup(coordinator).replication().leadership();
        if (leadership.isPresent()) {
          int broker = leadership.get().brokerId();
          value(uses.clusters().stopBroker("c1", broker, StopMode.CRASH));
          value(uses.clusters().startBroker("c1", broker));
        }
      }
      ends.set(true);
      for (Future<?> member : members) {
        member.get();
      }
    } catch (ExecutionException e) {
      throw new AssertionError("seed " + seed, e);
    }
    assertThat(committed).isNotEmpty();
    var stored = value(uses.groupOffsets(Permissions.ALL).fetch(cluster(), group));
    committed.forEach(
        (partition, offset) ->
            assertThat(stored.get(new NamedTopicPartition(TOPIC, partition)).offset())
                .as("commit of partition %d", partition)
                .isGreaterThanOrEqualTo(offset));
  }

  private static ServiceResult<io.ottla.service.consumer.ConsumerMembership> createConsumer(
      String group) {
    var settings = new ConsumerSettings(List.of(TOPIC), new StartFrom.Earliest(), 45_000, false);
    return uses.consumers(Permissions.ALL)
        .create(
            new Consumers.NewConsumer(
                Optional.empty(), Optional.of(group), settings, MemberClient.UNKNOWN));
  }

  private static ServingCluster cluster() {
    return deployment.deployment().clusters().getFirst();
  }

  private static KafkaGroupError refused(KafkaGroupReply<?> reply) {
    return ((Rejected<?>) reply).error();
  }

  /** A client that follows the protocol. */
  private static final class Member {
    private final String group;
    private final String name;
    private String id = "";
    private int generation = -1;
    private List<Integer> partitions = List.of();
    private int ids;

    Member(String group, String name) {
      this.group = group;
      this.name = name;
    }

    private RequestingMember caller() {
      return new RequestingMember(id, Optional.empty());
    }

    KafkaGroupReply<JoinResult> join() throws InterruptedException {
      ids++;
      return answered(
          uses.groupMembership(Permissions.ALL)
              .join(
                  cluster(),
                  new Join(
                      group,
                      caller(),
                      name + "-" + ids,
                      false,
                      new JoiningClient(name, "h", 6_000, 5_000),
                      "consumer",
                      List.of(new Protocol("range", bytes(name), List.of(TOPIC))))));
    }

    /** Returns the reply; a member of which the coordinator has changed joins again. */
    private static <T> KafkaGroupReply<T> answered(ServiceResult<KafkaGroupReply<T>> answer) {
      return answer instanceof ServiceResult.Ok<KafkaGroupReply<T>>(KafkaGroupReply<T> reply)
          ? reply
          : KafkaGroupReply.rejected(KafkaGroupError.REBALANCING);
    }

    /** Joins and gets partitions, or returns false if another attempt is needed. */
    private boolean tryToEnter() throws InterruptedException {
      KafkaGroupReply<JoinResult> reply = join();
      if (!(reply instanceof Ready<JoinResult>(JoinResult place))) {
        id = refused(reply) == KafkaGroupError.REBALANCING ? id : "";
        return false;
      }
      id = place.memberId();
      Map<String, List<NamedTopicPartition>> dealt = new HashMap<>();
      for (int i = 0; i < PARTITIONS && !place.members().isEmpty(); i++) {
        String owner = place.members().get(i % place.members().size()).memberId();
        dealt.computeIfAbsent(owner, _ -> new ArrayList<>()).add(new NamedTopicPartition(TOPIC, i));
      }
      Map<String, Assignment> assignments = new HashMap<>();
      dealt.forEach(
          (member, own) ->
              assignments.put(
                  member,
                  new Assignment(
                      bytes(String.join(",", own.stream().map(p -> "" + p.partition()).toList())),
                      own)));
      KafkaGroupReply<SyncResult> synced =
          answered(
              uses.groupMembership(Permissions.ALL)
                  .sync(
                      cluster(),
                      new Sync(
                          group,
                          caller(),
                          place.generation(),
                          Optional.empty(),
                          Optional.empty(),
                          assignments)));
      if (!(synced instanceof Ready<SyncResult>(SyncResult given))) {
        id = refused(synced) == KafkaGroupError.REBALANCING ? id : "";
        return false;
      }
      generation = place.generation();
      String text = StandardCharsets.UTF_8.decode(given.assignment().duplicate()).toString();
      partitions =
          text.isEmpty()
              ? List.of()
              : List.of(text.split(",")).stream().map(Integer::valueOf).toList();
      return true;
    }

    void enter() {
      await().atMost(Duration.ofSeconds(60)).until(this::tryToEnter);
    }

    boolean commit(int partition, long offset) {
      KafkaCommit commit =
          new KafkaCommit(new NamedTopicPartition(TOPIC, partition), offset, -1, "");
      ServiceResult<CommitOutcome> answer =
          uses.groupOffsets(Permissions.ALL)
              .commit(
                  cluster(), new KafkaCommitRequest(group, caller(), generation, List.of(commit)));
      return answer instanceof ServiceResult.Ok<CommitOutcome>(CommitOutcome outcome)
          && outcome.reply() instanceof Ready<?>;
    }

    private boolean isAlive() {
      Heartbeat heartbeat = new Heartbeat(group, caller(), generation);
      return answered(uses.groupMembership(Permissions.ALL).heartbeat(cluster(), heartbeat))
          instanceof Ready<?>;
    }

    void leave() {
      value(
          uses.groupMembership(Permissions.ALL)
              .leave(cluster(), new Leave(group, List.of(caller()))));
      id = "";
    }

    /** Joins, works and leaves, again and again. */
    void live(
        Random random, Map<String, String> owners, Map<Integer, Long> committed, AtomicBoolean ends)
        throws InterruptedException {
      while (!ends.get()) {
        if (!tryToEnter()) {
          continue;
        }
        for (int partition : partitions) {
          String before = owners.putIfAbsent(generation + ":" + partition, id);
          assertThat(before == null || before.equals(id))
              .as("partition %d in generation %d: %s, %s", partition, generation, before, id)
              .isTrue();
        }
        while (!ends.get() && isAlive()) {
          for (int partition : partitions) {
            long next = committed.getOrDefault(partition, 0L) + 1;
            if (commit(partition, next)) {
              committed.merge(partition, next, Math::max);
              COMMITS.incrementAndGet();
            }
          }
          if (random.nextInt(40) == 0) {
            uses.groupMembership(Permissions.ALL)
                .leave(cluster(), new Leave(group, List.of(caller())));
            id = "";
            break;
          }
        }
      }
    }

    private static ByteBuffer bytes(String text) {
      return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }
  }
}
