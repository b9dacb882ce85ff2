package io.ottla.service.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.security.authorization.Owner;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.state.transaction.TransactionStep;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class TransactionCoordinatorTest {
  @Test
  void repeatedAbortLogsOneTimeout(@TempDir Path directory) throws IOException {
    try (var server = TestDeployment.open(directory)) {
      server.createCluster("c1", 1);
      var cluster = server.deployment().onlineClusters().getFirst();
      var _ = TestDeployment.awaitLeaderReplica(cluster.dataGroup(1));
      var coordinator =
          new TransactionCoordinator(
              cluster,
              cluster.dataGroup(1),
              new AllocateProducerId(server.deployment()),
              new TransactionCounts());
      var init = new TransactionStep.InitProducer(Owner.ANONYMOUS, Optional.empty(), 1000);
      var producer = coordinator.submitStep("slow", init).id().orElseThrow().producer();
      var begin = new TransactionStep.AddParticipants(producer, new TreeSet<>(Set.of(1)), true);
      var id = coordinator.submitStep("slow", begin).id().orElseThrow();

      var logger = (Logger) LoggerFactory.getLogger(TransactionCoordinator.class);
      var appender = new ListAppender<ILoggingEvent>();
      appender.start();
      logger.addAppender(appender);
      logger.setLevel(Level.INFO);
      try {
        coordinator.abortTimedOut(id);
        coordinator.abortTimedOut(id);

        assertThat(appender.list).singleElement().asString().contains("transaction timed out");
      } finally {
        logger.setLevel(null);
        logger.detachAppender(appender);
      }
    }
  }
}
