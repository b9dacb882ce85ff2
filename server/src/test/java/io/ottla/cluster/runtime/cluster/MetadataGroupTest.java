package io.ottla.cluster.runtime.cluster;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ottla.platform.result.ErrorCode;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests the retry rules for metadata commands whose outcome is unknown. */
class MetadataGroupTest {
  private static final TopicConfig CONFIG =
      TopicConfig.defaults(-1)
          .withSegmentBytes(1 << 20)
          .withCompression(Compression.LZ4)
          .withMaxRecordBytes(1000);
  private static final ClusterIdentity IDENTITY =
      new ClusterIdentity(
          new UUID(1, 1),
          1,
          "c",
          "c",
          3,
          168,
          new UUID(2, 2),
          List.of(new BrokerIdentity(1, "127.0.0.1", 8080, 0)),
          0,
          false,
          List.of(),
          Optional.empty(),
          Precedence.FIRST);

  /**
   * A timeout that the tests let expire. It must be long enough for the first attempt to start,
   * even on a busy machine.
   */
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(2);

  /** Reports an unknown outcome for every proposal. */
  private static final class UnknownOutcomeGroup implements ReplicationGroup {
    private final AtomicInteger submissions = new AtomicInteger();

    @Override
    public int number() {
      return 0;
    }

    @Override
    public Optional<Leadership> leadership() {
      return Optional.of(new Leadership(1, 1));
    }

    @Override
    public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
      submissions.incrementAndGet();
      return CompletableFuture.completedFuture(new ProposalOutcome.Unknown("injected by the test"));
    }

    @Override
    public void onLeadershipChange(Runnable listener) {}
  }

  @Test
  void doesNotRetryNonIdempotentCommandWithUnknownOutcome() {
    for (MetadataCommand command :
        List.of(
            new MetadataCommand.RegisterConsumer(Optional.empty(), Owner.ANONYMOUS),
            new MetadataCommand.RegisterProducer("web-1", Owner.ANONYMOUS),
            new MetadataCommand.AlterTopic(new UUID(1, 2), CONFIG, 3))) {
      UnknownOutcomeGroup group = new UnknownOutcomeGroup();

      assertThat(submitExpectingError(group, command)).isEqualTo(ErrorCode.NOT_COMMITTED);

      assertThat(group.submissions).as(command.toString()).hasValue(1);
    }
  }

  @Test
  void retriesIdempotentCommandWithUnknownOutcome() {
    UnknownOutcomeGroup group = new UnknownOutcomeGroup();

    assertThat(submitExpectingError(group, new MetadataCommand.UnregisterConsumer(7)))
        .isEqualTo(ErrorCode.NOT_COMMITTED);

    assertThat(group.submissions).hasValueGreaterThan(1);
  }

  /**
   * Moves to a new term on the first proposal and never completes it. Later proposals are applied.
   */
  private static final class FailoverGroup implements ReplicationGroup {
    private final AtomicInteger term = new AtomicInteger(1);

    @Override
    public int number() {
      return 0;
    }

    @Override
    public Optional<Leadership> leadership() {
      return Optional.of(new Leadership(1, term.get()));
    }

    @Override
    public CompletableFuture<ProposalOutcome> submit(long expectedTerm, ByteBuffer payload) {
      return term.getAndIncrement() == 1
          ? new CompletableFuture<>()
          : CompletableFuture.completedFuture(new ProposalOutcome.Applied(2, apply(payload)));
    }

    private static MetadataResult apply(ByteBuffer payload) {
      try {
        return new MetadataStateMachine(_ -> {}).apply(TestEntries.of(2, 2, 0, payload));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void onLeadershipChange(Runnable listener) {}
  }

  @Test
  void resubmitsCommandAfterLeaderChange() {
    MetadataGroup metadata = new MetadataGroup(new FailoverGroup(), ClusterView.empty(), _ -> {});

    var command = new MetadataCommand.InitializeCluster(IDENTITY);
    assertThatCode(() -> metadata.submit(command, HangTimeout.DURATION)).doesNotThrowAnyException();
  }

  @Test
  void uninitializedClusterRejectsCommandAsNotReady() {
    FailoverGroup group = new FailoverGroup();
    group.term.set(2);

    assertThat(
            submitExpectingError(
                group, new MetadataCommand.CreateTopic(new UUID(1, 2), "t", 1, CONFIG)))
        .isEqualTo(ErrorCode.NOT_READY);
  }

  @Test
  void closedGroupRejectsCommandWithoutWarning() {
    var metadata = new MetadataGroup(new UnknownOutcomeGroup(), ClusterView.empty(), _ -> {});
    var command = new MetadataCommand.UnregisterConsumer(7);
    // Another test's thread may still be initializing the logging.
    await().until(() -> LoggerFactory.getLogger(MetadataGroup.class) instanceof Logger);
    var logger = (Logger) LoggerFactory.getLogger(MetadataGroup.class);
    var appender = new ListAppender<ILoggingEvent>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.WARN);
    try {
      metadata.close();

      ErrorCode code = errorOf(() -> metadata.submit(command, SUBMIT_TIMEOUT)).code();

      assertThat(code).isEqualTo(ErrorCode.NO_LEADER);
      assertThat(appender.list)
          .noneMatch(event -> event.getThreadName().equals(Thread.currentThread().getName()));
    } finally {
      logger.setLevel(null);
      logger.detachAppender(appender);
    }
  }

  private static ErrorCode submitExpectingError(ReplicationGroup group, MetadataCommand command) {
    MetadataGroup metadata = new MetadataGroup(group, ClusterView.empty(), _ -> {});
    return errorOf(() -> metadata.submit(command, SUBMIT_TIMEOUT)).code();
  }
}
