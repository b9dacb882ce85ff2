package io.ottla.cluster.serving.dispatch;

import static io.ottla.cluster.runtime.Interceptors.intercept;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.append.AccumulatorLimits;
import io.ottla.cluster.serving.append.TakeSource;
import io.ottla.cluster.serving.dispatch.LendRequest.LendResponse;
import io.ottla.cluster.serving.dispatch.WorkerPool.Worker;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.TestServices;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.QueueOrder;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.RetryPolicy;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests local and lent workers against the real leaders of one process. Other nodes are simulated,
 * so that their calls can fail. Leases last an hour, so one that reaches no worker fails the test.
 */
class JobDispatchTest {
  private static final int GROUPS = 3;
  private static final AtomicInteger IDS = new AtomicInteger();

  @TempDir private static Path directory;
  private static TestDeployment deployment;
  private static Services services;

  private final List<Runnable> cleanUp = new ArrayList<>();

  /** The jobs that workers have received, as "partition/offset/delivery". */
  private final List<String> received = new CopyOnWriteArrayList<>();

  private ServedQueue queue;

  @BeforeAll
  static void start() throws IOException {
    deployment = TestDeployment.open(directory);
    services = TestServices.start(deployment.deployment());
    deployment.createCluster("c1", GROUPS);
    deployment.awaitPreferredLeaders();
  }

  @AfterAll
  static void stop() throws IOException {
    services.close();
    deployment.close();
  }

  @AfterEach
  void closeNodes() {
    cleanUp.forEach(Runnable::run);
    // Frees the memory of the leases.
    queue.partitions().forEach(partition -> partition.reset(0));
  }

  @ParameterizedTest
  @CsvSource({"NONE, 1", "PARTITION, 1", "KEY, 2"})
  void jobIsLeasedByTheEntryThatAppendsOrScansIt(QueueOrder order, int expectedProposals) {
    createQueue(1, order);
    finishFirstJob();
    Worker worker = add(localPool());
    long before = proposals();

    publish(0);

    assertThat(awaitLease(worker).result().orElseThrow().delivered()).hasSize(1);
    assertThat(proposals() - before).isEqualTo(expectedProposals);
  }

  @Test
  void lentWorkerGetsItsLeaseAndBatchWithOneProposal() {
    createQueue(1, QueueOrder.NONE);
    finishFirstJob();
    var node = new OtherNode();
    Worker worker = add(node.pool);
    node.awaitLoan();
    long before = proposals();

    publish(0);

    assertThat(awaitLease(worker).firstBatches()).isPresent();
    assertThat(proposals() - before).isOne();
  }

  @Test
  void onlyWorkerOfANodeServesEveryLeader() {
    createQueue(GROUPS, QueueOrder.NONE);
    var node = new OtherNode();
    IntStream.range(0, 4 * GROUPS).forEach(job -> publish(job % GROUPS));

    for (int job = 0; job < 4 * GROUPS; job++) {
      record(awaitLease(add(node.pool)));
    }

    assertThat(received).hasSize(4 * GROUPS).doesNotHaveDuplicates();
  }

  @Test
  void workerOfAnotherNodeGetsAJobAlthoughALocalOneIsIdle() {
    createQueue(GROUPS, QueueOrder.NONE);
    WorkerPool local = localPool();
    Worker remote = add(new OtherNode().pool);

    await()
        .until(() -> {
          add(local);
          publish(0);
          return remote.isDone();
        });

    assertThat(remote.removeOutcome()).isPresent();
  }

  @Test
  void manyWorkersOfOneQueueDelayAnotherByOneProposal() {
    createQueue(1, QueueOrder.NONE);
    WorkerPool large = localPool();
    var served = new AtomicInteger();
    IntStream.range(0, 1000).forEach(_ -> add(large, served::incrementAndGet));
    createQueue("other", queue.queue().name(), QueueOrder.NONE);
    var servedEarlier = new CompletableFuture<Integer>();
    add(localPool(), () -> servedEarlier.complete(served.get()));

    publish(0, 1000);

    assertThat(servedEarlier.join()).isLessThanOrEqualTo(TakeSource.MAX_TAKES);
    await().until(() -> served.get() == 1000);
  }

  @Test
  void acceptanceIsUrgentOnceTheLimitOnLeasesKeepsAWorkerIdle() {
    createQueue(1, QueueOrder.NONE);
    QueuePartition partition = queue.partitions().getFirst();
    WorkerPool pool = localPool();
    publish(0, 20_000);
    awaitLease(add(pool));
    assertThat(partition.isAcceptanceUrgent()).isFalse();

    IntStream.range(0, 20_000).forEach(_ -> add(pool));
    await().until(() -> partition.query(new QueueQuery.DueEvents(1)).orElseThrow() == 0);

    assertThat(queue.counts().ready()).isPositive();
    assertThat(partition.isAcceptanceUrgent()).isTrue();
  }

  @Test
  void workersOfADisconnectedNodeGetNoJob() {
    createQueue(1, QueueOrder.NONE);
    var node = new OtherNode();
    add(node.pool);
    node.awaitLoan();

    node.losesMessage = () -> true;
    node.disconnected.complete(true);
    publish(0);

    assertThat(queue.counts().ready()).isOne();
  }

  @Test
  void leaseInALostResponseIsWithdrawn() {
    createQueue(1, QueueOrder.NONE);
    var node = new OtherNode();
    Worker worker = add(node.pool);
    node.awaitLoan();

    node.losesMessage = () -> true;
    publish(0);
    await().until(worker::isDone);
    node.losesMessage = () -> false;
    record(awaitLease(add(localPool())));

    assertThat(worker.removeOutcome()).isEmpty();
    assertThat(received).containsExactly("0/0/1");
  }

  @Test
  void dispatcherDoesNotQueryAQueueForTheProposalsOfOthers() {
    createQueue(1, QueueOrder.NONE);
    QueuePartition partition = queue.partitions().getFirst();
    var queries = new AtomicInteger();
    LeaderReplica leader =
        intercept(
            LeaderReplica.class,
            TestDeployment.awaitLeaderReplica(partition.group()),
            (method, result) -> {
              queries.addAndGet(method.equals("queryQueue") ? 1 : 0);
              return method.equals("equals") ? true : result; // It is always the same leader.
            });
    Accumulator accumulator = forwardingAccumulator(partition.group());
    var dispatcher =
        JobDispatcher.attachTo(
            accumulator, () -> Optional.of(leader), queue.cluster().clock()::now);
    add(pool(each -> new WorkerPool.Target(dispatcher, Optional.empty(), subscription(each))));

    for (int i = 0; i < 5; i++) {
      var other = new QueueKey(new UUID(1, 1), 0, 1);
      accumulator.submitAndAwait(List.of(new DataCommand.OfQueue(other, new QueueCommand.Close())));
    }

    assertThat(queries).as("one to note the worker, and one for due jobs").hasValue(2);
  }

  @Test
  @Tag("merge")
  void everyJobIsDeliveredOnceWhileWorkersLeaveAndCallsFail() {
    Seeds.tryEach(TestScale.of(3, 30), seed -> deliverUnderFaults(new Random(seed)));
  }

  private void deliverUnderFaults(Random random) {
    createQueue(GROUPS, QueueOrder.NONE);
    received.clear();
    List<WorkerPool> pools = new ArrayList<>(List.of(localPool()));
    for (int i = 0; i < 2; i++) {
      var node = new OtherNode();
      var faults = new Random(random.nextLong());
      node.losesMessage = () -> faults.nextInt(50) == 0;
      pools.add(node.pool);
    }
    List<Worker> workers = new ArrayList<>();
    int maxWorkers = 1 + random.nextInt(20);
    int jobs = 300;

    for (int job = 0; job < jobs; job++) {
      replaceDone(workers, maxWorkers, () -> pools.get(random.nextInt(pools.size())));
      Worker worker = workers.get(random.nextInt(workers.size()));
      switch (random.nextInt(6)) {
        case 0 -> worker.stop();
        case 1 -> worker.close();
        default -> {}
      }
      publish(random.nextInt(GROUPS));
    }
    await()
        .until(() -> {
          replaceDone(workers, 20, pools::getLast);
          return received.size() >= jobs;
        });

    assertThat(received).hasSize(jobs).doesNotHaveDuplicates().allMatch(job -> job.endsWith("/1"));
    pools.forEach(WorkerPool::close);
  }

  private void replaceDone(List<Worker> workers, int count, Supplier<WorkerPool> pools) {
    for (Worker worker : workers.stream().filter(Worker::isDone).toList()) {
      worker.removeOutcome().ifPresent(this::record);
      workers.remove(worker);
    }
    while (workers.size() < count) {
      workers.add(add(pools.get()));
    }
  }

  /** Ensures that the proposals which set the queue up have ended. */
  private void finishFirstJob() {
    WorkerPool pool = localPool();
    publish(0);
    long lease = awaitLease(add(pool)).result().orElseThrow().delivered().getFirst().lease();
    queue.partitions().getFirst().ack(List.of(new Ack(AckType.ACCEPT, lease, 0, 1)));
    pool.close();
  }

  private void record(ProposedTake take) {
    for (DeliveryRange range : take.result().orElseThrow().delivered()) {
      received.add(take.key().partition() + "/" + range.first() + "/" + range.deliveries());
    }
  }

  private void createQueue(int partitions, QueueOrder order) {
    String name = "q" + IDS.incrementAndGet();
    deployment.createTopic(name, partitions);
    createQueue(name, name, order);
  }

  private void createQueue(String name, String topic, QueueOrder order) {
    var settings =
        new QueueSettings(QueueSettings.EARLIEST, 3_600_000, RetryPolicy.DEFAULT, order, false);
    queue =
        services
            .queues(Permissions.ALL, Action.OPERATE)
            .create(Optional.empty(), name, List.of(topic), settings, Optional.empty())
            .awaitReady();
  }

  private void publish(int number) {
    publish(number, 1);
  }

  private void publish(int number, int count) {
    QueuePartition partition = queue.partitions().get(number);
    var batch = new RecordBatchBuilder(Compression.NONE);
    for (int i = 0; i < count; i++) {
      batch.append(1, null, null, List.of());
    }
    partition
        .group()
        .execute(
            List.of(
                new DataCommand.Append(
                    partition.topic().id(), number, batch.build(), Optional.empty())));
  }

  private long proposals() {
    Accumulator accumulator = queue.partitions().getFirst().group().accumulator();
    return LongStream.of(accumulator.histograms().requests().snapshot().counts()).sum();
  }

  private Worker add(WorkerPool pool) {
    return add(pool, () -> {});
  }

  private Worker add(WorkerPool pool, Runnable onDone) {
    int id = IDS.incrementAndGet();
    var take =
        new AckAndTake(
            queue.partitions().getFirst().rules(), id, 1, TakeMode.NEW, false, List.of(), id);
    return pool.add(take, System.nanoTime() + HangTimeout.DURATION.toNanos(), onDone);
  }

  private static ProposedTake awaitLease(Worker worker) {
    await().until(worker::isDone);
    return worker.removeOutcome().orElseThrow();
  }

  private WorkerPool localPool() {
    return pool(each ->
        new WorkerPool.Target(each.group().dispatcher(), Optional.empty(), subscription(each)));
  }

  private WorkerPool pool(Function<QueuePartition, WorkerPool.Target> targets) {
    var pool = new WorkerPool(queue.partitions().stream().map(targets).toList(), () -> true);
    cleanUp.add(pool::close);
    return pool;
  }

  private static Subscription subscription(QueuePartition partition) {
    return new Subscription(
        List.of(partition.key()), partition.rules(), partition.queue().settings().isScanned());
  }

  private Accumulator forwardingAccumulator(DataGroup leader) {
    var accumulator = Accumulator.start(new Forwarder(leader), AccumulatorLimits.production());
    cleanUp.add(accumulator::close);
    return accumulator;
  }

  /** A node that leads no group. */
  private final class OtherNode {
    final CompletableFuture<Boolean> disconnected = new CompletableFuture<>();
    final WorkerPool pool = pool(this::connect);
    volatile BooleanSupplier losesMessage = () -> false;

    /** The threads that have passed a loan to a leader. */
    private final List<Thread> lenders = new CopyOnWriteArrayList<>();

    private WorkerPool.Target connect(QueuePartition partition) {
      var borrowed = new BorrowedWorkers(partition.group().dispatcher());
      WorkerLender.RemoteLeader leader = request -> call(borrowed, request);
      var isRunning = new AtomicBoolean(true);
      cleanUp.add(() -> isRunning.set(false));
      return new WorkerPool.Target(
          JobDispatcher.attachTo(
              forwardingAccumulator(partition.group()),
              Optional::empty,
              partition.cluster().clock()::now),
          Optional.of(
              new WorkerLender(
                  2, () -> Optional.of(leader).filter(_ -> isRunning.get()), () -> false)),
          subscription(partition));
    }

    private LendResponse call(BorrowedWorkers leader, LendRequest request) throws IOException {
      transmit();
      if (request.updates().stream().anyMatch(update -> !update.loans().isEmpty())) {
        lenders.add(Thread.currentThread());
      }
      try {
        LendResponse response = leader.handle(request, () -> true, disconnected);
        transmit();
        return response;
      } catch (InterruptedException e) {
        throw new IOException(e);
      }
    }

    private void transmit() throws IOException {
      if (losesMessage.getAsBoolean()) {
        throw new IOException("lost");
      }
    }

    /** Waits until a request with a loan is waiting at its leader, or has been replaced. */
    void awaitLoan() {
      await()
          .until(() ->
              lenders.stream()
                  .anyMatch(thread ->
                      thread.getState() == Thread.State.TIMED_WAITING || !thread.isAlive()));
    }
  }

  private record Forwarder(DataGroup leader) implements ReplicationGroup {
    @Override
    public int number() {
      return leader.number();
    }

    @Override
    public Optional<ReplicationGroup.Leadership> leadership() {
      return leader.leader();
    }

    @Override
    public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
      try {
        return CompletableFuture.completedFuture(
            leader.accumulator().submitInTerm(term, DataEntryCodec.decode(payload)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void onLeadershipChange(Runnable listener) {}
  }
}
