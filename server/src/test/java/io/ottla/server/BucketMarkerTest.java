package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** Tests that a server does not lose its backup together with a setting or a disk. */
@Isolated("changes the level of a logger")
class BucketMarkerTest {
  @Test
  void directoryThatHasHadABucketStartsWithoutOneOnlyAfterItWasTurnedOff(
      @TempDir Path data, @TempDir Path bucket) throws Exception {
    InProcessServer.start(data, "--bucket=" + bucket).close();

    assertThatThrownBy(() -> InProcessServer.start(data).close())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("--bucket off");

    InProcessServer.start(data, "--bucket=off").close();
    InProcessServer.start(data).close();
  }

  @Test
  void bucketOnTheDeviceOfTheDataGetsAWarning(@TempDir Path directory) throws Exception {
    Path bucket = directory.resolve("bucket");
    var log = (Logger) LoggerFactory.getLogger(BucketMarker.class);
    Queue<String> lines = new ConcurrentLinkedQueue<>();
    var appender =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            lines.add(event.getFormattedMessage());
          }
        };
    appender.start();
    log.setLevel(Level.WARN);
    log.addAppender(appender);
    try (var _ = InProcessServer.start(directory.resolve("data"), "--bucket=" + bucket)) {
      await()
          .until(() ->
              lines.stream()
                  .anyMatch(
                      line -> line.contains("same device") && line.contains(bucket.toString())));
    } finally {
      log.detachAppender(appender);
      log.setLevel(null);
    }
  }
}
