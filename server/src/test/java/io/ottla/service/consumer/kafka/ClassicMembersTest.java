package io.ottla.service.consumer.kafka;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.Rejections;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.TestServices;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.GroupDescription;
import io.ottla.service.consumer.kafka.GroupOffsets.KafkaCommit;
import io.ottla.service.consumer.kafka.GroupOffsets.KafkaCommitRequest;
import io.ottla.service.consumer.poll.PollEvents;
import io.ottla.service.consumer.poll.PollRequest;
import io.ottla.service.consumer.poll.PollRequest.AutoCommit;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.poll.WaitingClient;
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
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the classic consumer group protocol on a real deployment, with a thread for each member.
 */
class ClassicMembersTest {
  private static final int PARTITIONS = 6;
  private static final int MEMBERS = 5;
  private static final String TOPIC = "t";

  /** The number of successful offset commits. */
  private static final AtomicInteger COMMITS = new AtomicInteger();

  /** The maximum session timeout. It is longer than a test may take. */
  private static final int LONG_SESSION_MS = 30 * 60_000;

  /** Lets a group continue after a crash has lost a member's request to leave. */
  private static final int SHORT_SESSION_MS = 6_000;

  @TempDir private Path dataDirectory;
  private TestDeployment deployment;
  private Services services;

  private void open(int brokers) throws IOException {
    deployment = TestDeployment.open(dataDirectory);
    services = TestServices.start(deployment.deployment());
    deployment.createCluster("c1", brokers);
    deployment.createTopic(TOPIC, PARTITIONS);
  }

  @AfterEach
  void close() throws IOException {
    services.close();
    deployment.close();
  }

  @Test
  void classicAndHttpMembersSeeSameOffsetsButCannotJoinTogether() throws Exception {
    open(1);
    Member member = new Member("g", "a", LONG_SESSION_MS);
    member.joinAndSync();
    member.commit(0, 0);

    assertThat(Rejections.errorOf(() -> createConsumer("g")).code())
        .isEqualTo(ErrorCode.GROUP_PROTOCOL);
    assertThat(
            Rejections.errorOf(() ->
                    services
                        .deleteGroup(Permissions.ALL)
                        .delete(Optional.empty(), "g", Consent.DEFAULT))
                .code())
        .isEqualTo(ErrorCode.GROUP_ACTIVE);
    GroupDescription description =
        services.describeGroups(Permissions.ALL).describe(Optional.empty(), "g");
    assertThat(description.protocol()).isEqualTo("classic");
    assertThat(description.members()).hasSize(1);
    assertThat(description.members().getFirst().client().id()).contains("a");
    assertThat(description.members().getFirst().assignment()).hasSize(PARTITIONS);
    assertThat(
            services
                .describeConsumers(Permissions.ALL)
                .list(Optional.empty(), Optional.of("g"), PageRequest.first(10))
                .items())
        .singleElement()
        .satisfies(consumer -> {
          assertThat(consumer.client())
              .isEqualTo(new MemberClient(Optional.of("a"), Optional.of("h")));
          assertThat(consumer.partitions()).isEqualTo(PARTITIONS);
        });

    member.leave();
    long consumer = createConsumer("g").consumerId();
    assertThat(errorOf(member.join())).isEqualTo(KafkaGroupError.INCONSISTENT_PROTOCOL);
    assertThat(services.groupOffsets(Permissions.ALL).fetch(cluster(), "g")).hasSize(1);
    services.consumers(Permissions.ALL).delete(consumer);
    services.coordinatedGroups(Permissions.ALL).delete(cluster(), "g");
    assertThat(
            Rejections.errorOf(
                    () -> services.coordinatedGroups(Permissions.ALL).describe(cluster(), "g"))
                .code())
        .isEqualTo(ErrorCode.GROUP_NOT_FOUND);
  }

  @Test
  void httpConsumerResumesAtLogEndIfCommittedOffsetIsPastIt() throws IOException {
    open(1);
    Member member = new Member("beyond", "a", LONG_SESSION_MS);
    member.joinAndSync();
    for (int i = 0; i < PARTITIONS; i++) {
      assertThat(member.commit(i, 1_000_000)).isTrue();
    }
    member.leave();
    long consumer = createConsumer("beyond").consumerId();
    poll(consumer, Duration.ZERO);
    List<Event> events =
        List.of(new Event(0, null, Member.bytes("1"), List.of(), Event.NO_TIMESTAMP));
    value(
        services
            .produceEvents(Permissions.ALL)
            .produce(
                new ProduceRequest(
                    Optional.empty(), TOPIC, events, HangTimeout.DURATION, Optional.empty())));

    assertThat(poll(consumer, HangTimeout.DURATION).records()).hasSize(1);
  }

  private PollResult poll(long consumer, Duration maxWait) {
    return services
        .pollEvents(Permissions.ALL)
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
                new ReadLimits(500, 1 << 20, maxWait),
                Set.of(),
                MemberClient.UNKNOWN,
                Optional.empty()),
            WaitingClient.ALWAYS_CONNECTED);
  }

  @Test
  @Tag("merge")
  void assignmentsStayExclusiveAndCommitsSurviveChurnAndFailover() throws Exception {
    open(3);
    long seed = Seeds.current();
    String group = "random";
    AtomicBoolean stopped = new AtomicBoolean();
    Map<String, String> owners = new ConcurrentHashMap<>();
    Map<Integer, Long> committed = new ConcurrentHashMap<>();
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> members = new ArrayList<>();
      for (int i = 0; i < MEMBERS; i++) {
        Member member = new Member(group, "m" + i, SHORT_SESSION_MS);
        Random random = new Random(seed + i);
        members.add(
            executor.submit(() -> {
              member.runUntilStopped(random, owners, committed, stopped);
              return null;
            }));
      }
      int coordinatorGroup = GroupCoordinators.dataGroupOf(group, 3);
      for (int i = 0; i < 2; i++) {
        int initialCommits = COMMITS.get();
        await().until(() -> COMMITS.get() > initialCommits + 20);
        var leadership = cluster().dataGroup(coordinatorGroup).replication().leadership();
        if (leadership.isPresent()) {
          int broker = leadership.get().brokerId();
          services.clusters().stopBroker("c1", broker, StopMode.CRASH, Consent.FORCE);
          services.clusters().startBroker("c1", broker);
        }
      }
      stopped.set(true);
      for (Future<?> member : members) {
        member.get();
      }
    } catch (ExecutionException e) {
      throw new AssertionError("seed " + seed, e);
    }
    assertThat(committed).isNotEmpty();
    var storedOffsets = services.groupOffsets(Permissions.ALL).fetch(cluster(), group);
    committed.forEach((partition, offset) ->
        assertThat(storedOffsets.get(new NamedTopicPartition(TOPIC, partition)).offset())
            .as("committed offset of partition %d", partition)
            .isGreaterThanOrEqualTo(offset));
  }

  private io.ottla.service.consumer.ConsumerMembership createConsumer(String group) {
    var settings =
        new ConsumerSettings(
            List.of(TOPIC), new StartFrom.Earliest(), LONG_SESSION_MS, false, Optional.empty());
    return services
        .consumers(Permissions.ALL)
        .create(
            new Consumers.NewConsumer(
                Optional.empty(), Optional.of(group), settings, MemberClient.UNKNOWN));
  }

  private ServingCluster cluster() {
    return deployment.deployment().clusters().getFirst();
  }

  private static KafkaGroupError errorOf(KafkaGroupReply<?> reply) {
    return ((Rejected<?>) reply).error();
  }

  /** A minimal client of the classic group protocol. */
  private final class Member {
    private final String group;
    private final String name;
    private final int sessionTimeoutMs;
    private String id = "";
    private int generation = -1;
    private List<Integer> partitions = List.of();
    private int joinCount;

    Member(String group, String name, int sessionTimeoutMs) {
      this.group = group;
      this.name = name;
      this.sessionTimeoutMs = sessionTimeoutMs;
    }

    private RequestingMember identity() {
      return new RequestingMember(id, Optional.empty());
    }

    KafkaGroupReply<JoinResult> join() throws InterruptedException {
      joinCount++;
      return replyOf(() ->
          services
              .groupMembership(Permissions.ALL)
              .join(
                  cluster(),
                  new Join(
                      group,
                      identity(),
                      name + "-" + joinCount,
                      false,
                      new JoiningClient(name, "h", sessionTimeoutMs, sessionTimeoutMs - 1_000),
                      "consumer",
                      List.of(new Protocol("range", bytes(name), List.of(TOPIC))),
                      Long.MAX_VALUE))
              .await());
    }

    /**
     * Makes a request. Maps a rejection, such as a coordinator change, to a rebalance so that the
     * member rejoins.
     */
    private static <T, E extends Exception> KafkaGroupReply<T> replyOf(
        ServiceResult.Call<KafkaGroupReply<T>, E> request) throws E {
      try {
        return request.call();
      } catch (ServiceException e) {
        return KafkaGroupReply.rejected(KafkaGroupError.REBALANCING);
      }
    }

    /** Joins the group and fetches the assignment. Returns false if the member must retry. */
    private boolean tryJoinAndSync() throws InterruptedException {
      KafkaGroupReply<JoinResult> reply = join();
      if (!(reply instanceof Ready<JoinResult>(JoinResult joined))) {
        id = errorOf(reply) == KafkaGroupError.REBALANCING ? id : "";
        return false;
      }
      id = joined.memberId();
      Map<String, List<NamedTopicPartition>> partitionsByMember = new HashMap<>();
      for (int i = 0; i < PARTITIONS && !joined.members().isEmpty(); i++) {
        String owner = joined.members().get(i % joined.members().size()).memberId();
        partitionsByMember
            .computeIfAbsent(owner, _ -> new ArrayList<>())
            .add(new NamedTopicPartition(TOPIC, i));
      }
      Map<String, Assignment> assignments = new HashMap<>();
      partitionsByMember.forEach((member, assigned) ->
          assignments.put(
              member,
              new Assignment(
                  bytes(String.join(",", assigned.stream().map(p -> "" + p.partition()).toList())),
                  assigned)));
      KafkaGroupReply<SyncResult> syncReply =
          replyOf(() ->
              services
                  .groupMembership(Permissions.ALL)
                  .sync(
                      cluster(),
                      new Sync(
                          group,
                          identity(),
                          joined.generation(),
                          Optional.empty(),
                          Optional.empty(),
                          assignments)));
      if (!(syncReply instanceof Ready<SyncResult>(SyncResult syncResult))) {
        id = errorOf(syncReply) == KafkaGroupError.REBALANCING ? id : "";
        return false;
      }
      generation = joined.generation();
      String text = StandardCharsets.UTF_8.decode(syncResult.assignment().duplicate()).toString();
      partitions =
          text.isEmpty()
              ? List.of()
              : List.of(text.split(",")).stream().map(Integer::valueOf).toList();
      return true;
    }

    void joinAndSync() {
      await().until(this::tryJoinAndSync);
    }

    boolean commit(int partition, long offset) {
      KafkaCommit commit =
          new KafkaCommit(new NamedTopicPartition(TOPIC, partition), offset, -1, "");
      var request = new KafkaCommitRequest(group, identity(), generation, List.of(commit));
      return replyOf(
              () -> services.groupOffsets(Permissions.ALL).commit(cluster(), request).reply())
          instanceof Ready<?>;
    }

    private boolean sendHeartbeat() {
      Heartbeat heartbeat = new Heartbeat(group, identity(), generation);
      return replyOf(
              () -> services.groupMembership(Permissions.ALL).heartbeat(cluster(), heartbeat))
          instanceof Ready<?>;
    }

    void leave() {
      services
          .groupMembership(Permissions.ALL)
          .leave(cluster(), new Leave(group, List.of(identity())));
      id = "";
    }

    /**
     * Repeatedly joins, commits offsets and leaves. Verifies that each partition has one owner per
     * generation.
     */
    void runUntilStopped(
        Random random,
        Map<String, String> owners,
        Map<Integer, Long> committed,
        AtomicBoolean stopped)
        throws InterruptedException {
      while (!stopped.get()) {
        if (!tryJoinAndSync()) {
          continue;
        }
        for (int partition : partitions) {
          String previousOwner = owners.putIfAbsent(generation + ":" + partition, id);
          assertThat(previousOwner == null || previousOwner.equals(id))
              .as(
                  "owners of partition %d in generation %d: %s, %s",
                  partition, generation, previousOwner, id)
              .isTrue();
        }
        while (!stopped.get() && sendHeartbeat()) {
          for (int partition : partitions) {
            long nextOffset = committed.getOrDefault(partition, 0L) + 1;
            if (commit(partition, nextOffset)) {
              committed.merge(partition, nextOffset, Math::max);
              COMMITS.incrementAndGet();
            }
          }
          if (random.nextInt(40) == 0) {
            replyOf(() ->
                services
                    .groupMembership(Permissions.ALL)
                    .leave(cluster(), new Leave(group, List.of(identity()))));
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
