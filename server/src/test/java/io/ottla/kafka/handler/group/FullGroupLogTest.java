package io.ottla.kafka.handler.group;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class FullGroupLogTest {
  @Test
  void everyErrorThatClientsSeeAsAFullGroupIsLoggedWithItsReason() {
    var logger = (Logger) LoggerFactory.getLogger(FullGroupLog.class);
    var appender = new ListAppender<ILoggingEvent>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.WARN);
    var log = new FullGroupLog();
    try {
      for (KafkaGroupError error : KafkaGroupError.values()) {
        log.report(error.name(), KafkaGroupReply.rejected(error));

        assertThat(appender.list)
            .map(ILoggingEvent::getFormattedMessage)
            .filteredOn(
                line -> line.startsWith("consumer group is full") && line.contains(error.name()))
            .hasSize(GroupErrors.of(error) == Errors.GROUP_MAX_SIZE_REACHED ? 1 : 0);
      }
    } finally {
      logger.setLevel(null);
      logger.detachAppender(appender);
    }
  }
}
