package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Response;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.HeartbeatResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests that the server logs when a client meets a limit that Kafka does not have. */
class LimitWarningsTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger(ConnectionQuotas.class);
  private final Queue<String> lines = new ConcurrentLinkedQueue<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          lines.add(event.getFormattedMessage());
        }
      };

  @BeforeEach
  void captureLog() {
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.WARN);
  }

  @AfterEach
  void releaseLog() {
    logger.setLevel(null);
    logger.detachAppender(appender);
  }

  @Test
  void eachErrorOfALimitIsLoggedOncePerClient() {
    Api<?> failing =
        Api.<HeartbeatRequestData>of(
            ApiKeys.HEARTBEAT,
            0,
            4,
            call ->
                new Response.Ready(
                    new HeartbeatResponse(
                        new HeartbeatResponseData()
                            .setErrorCode((short) call.body().generationId()))));
    try (var fixture = new KafkaServerFixture(List.of(failing))) {
      for (Errors error :
          List.of(
              Errors.GROUP_MAX_SIZE_REACHED,
              Errors.REBALANCE_IN_PROGRESS,
              Errors.GROUP_MAX_SIZE_REACHED,
              Errors.SHARE_SESSION_LIMIT_REACHED,
              Errors.INVALID_GROUP_ID)) {
        byte[] request =
            KafkaSocket.frame(4, new HeartbeatRequestData().setGenerationId(error.code()));
        fixture.exchange(new InMemoryTransportLayer(InetAddress.ofLiteral("192.0.2.77"), request));
      }
    }

    assertThat(lines)
        .filteredOn(line -> line.contains("192.0.2.77"))
        .containsExactly(
            "rejected Kafka request: client=192.0.2.77 api=Heartbeat error=GROUP_MAX_SIZE_REACHED",
            "rejected Kafka request: client=192.0.2.77 api=Heartbeat"
                + " error=SHARE_SESSION_LIMIT_REACHED",
            "rejected Kafka request: client=192.0.2.77 api=Heartbeat error=INVALID_GROUP_ID");
  }

  @Test
  void timeoutOfAnUnfinishedRequestIsLogged() throws IOException {
    Duration never = Duration.ofHours(1);
    var timeouts = new KafkaServer.Timeouts(never, Duration.ZERO, never);
    try (var fixture = new KafkaServerFixture(List.of(), timeouts);
        var socket = new KafkaSocket(fixture.listen().port())) {
      assertThat(socket.exchange(new byte[1])).isEmpty();

      assertThat(lines).anyMatch(line -> line.endsWith("it took more than 0 s to send a request"));
    }
  }
}
