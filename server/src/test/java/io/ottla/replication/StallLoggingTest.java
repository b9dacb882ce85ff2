package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.Watchdog.MonitoredTask;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Isolated("captures the log of all replicas in the process")
@Tag("merge")
class StallLoggingTest {
  private static final Logger LOG =
      (Logger) LoggerFactory.getLogger(Watchdog.class.getPackageName());

  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();

  @BeforeEach
  void captureLog() {
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    LOG.setLevel(Level.WARN);
    LOG.addAppender(appender);
  }

  @AfterEach
  void restoreLog() {
    LOG.detachAppender(appender);
    LOG.setLevel(null);
  }

  @Test
  void leaderlessVoterLogsWarningButNoStall(@TempDir Path directory) throws Exception {
    var spec = new GroupSpec(0, UUID.randomUUID(), List.of(1, 2, 3), 1, true);
    var config =
        new RaftBrokerConfig(
            3,
            directory,
            new ClusterNetwork(UUID.randomUUID(), List.of(spec)),
            new SystemDisk(),
            InstantSource.system(),
            TestCluster.withStallTimeout(Duration.ofSeconds(4)),
            false);
    RaftBroker voter =
        RaftBroker.start(
            config, _ -> new RegisterState(config.disk(), directory, 0), (_, _, _) -> {});
    try {
      await().until(() -> !lines("not catching up", "voter=3 ").isEmpty());
    } finally {
      voter.crash();
    }

    assertThat(lines("catch", "voter=3 "))
        .isNotEmpty()
        .allSatisfy(line ->
            assertThat(line)
                .contains("voter=3 group=controller reason=it has no known leader; voters [1, 2]"));
  }

  @Test
  void stallIsLoggedOnceUnlessItsOwnerLogsTheReason() {
    var watchdog =
        new Watchdog(
            1,
            "broker=1",
            Duration.ofHours(1),
            IdleTracker.ALWAYS_ACTIVE,
            () ->
                List.of(
                    new MonitoredTask("a", "work", () -> OptionalLong.of(7), 2, _ -> {}),
                    new MonitoredTask(
                        "b",
                        "work of a peer",
                        () -> OptionalLong.of(7),
                        2,
                        _ -> {},
                        /* isError= */ false)),
            () -> {});

    for (int i = 0; i < 10; i++) {
      watchdog.checkAll();
    }

    assertThat(lines("task=work")).containsExactly("task stalled: broker=1 task=work progress=7");
  }

  /**
   * Returns the lines with all these texts. Brokers of earlier tests may still write to the log.
   */
  private List<String> lines(String... texts) {
    return appender.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> Stream.of(texts).allMatch(line::contains))
        .toList();
  }
}
