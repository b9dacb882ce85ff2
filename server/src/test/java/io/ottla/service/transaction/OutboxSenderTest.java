package io.ottla.service.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OutboxSenderTest {
  /** A restored cluster has higher terms than its parts, and no record of earlier recoveries. */
  @Test
  @Tag("merge")
  void partOfAnEarlierTermWaitsUntilTheErasuresAreKnown(@TempDir Path directory) throws Exception {
    try (var server = TestDeployment.open(directory)) {
      server.createCluster("c1", 2);
      ServingCluster cluster = server.deployment().onlineClusters().getFirst();
      DataGroup coordinator = cluster.dataGroup(1);
      LeaderReplica leader = TestDeployment.awaitLeaderReplica(coordinator);
      var part = new TransactionPart(Owner.ANONYMOUS, 2, 2, DataEntryCodec.encode(List.of()));
      var commit =
          List.of(OfTransaction.of(new CommitTransaction(Optional.empty(), List.of(part))));
      var _ = coordinator.accumulator().submitAndAwait(commit);
      var isLoaded = new AtomicBoolean();
      var viewReads = new AtomicInteger();
      Supplier<Object> view =
          () -> {
            viewReads.incrementAndGet();
            return isLoaded.get() ? cluster.view() : ClusterView.empty();
          };
      var sender =
          new OutboxSender(
              replacing(ServingCluster.class, cluster, "view", view),
              replacing(
                  DataGroup.class,
                  coordinator,
                  "leader",
                  () -> Optional.of(new Leadership(1, 1_000))),
              2);

      Future<Boolean> delivery =
          sender.send(leader.transactions().outbox().lastPendingSequences().get(2));

      await().until(() -> delivery.isDone() || viewReads.get() > 2);
      assertThat(delivery).isNotDone();
      isLoaded.set(true);
      assertThat(delivery.get()).isTrue();
    }
  }

  /** Returns a copy of an object in which one method has another result. */
  private static <T> T replacing(Class<T> type, T real, String name, Supplier<Object> result) {
    InvocationHandler handler =
        (_, method, arguments) ->
            method.getName().equals(name) ? result.get() : method.invoke(real, arguments);
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
