package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/**
 * A new topic with one partition for each test, and the warnings about the queue of the same name.
 * In paths and JSON literals, {@code '} stands for a double quote, and {@code $} for that name.
 */
final class QueueFixture extends AppenderBase<ILoggingEvent>
    implements BeforeEachCallback, AfterEachCallback {
  private static final List<Logger> LOGGERS =
      Stream.of(
              "cluster.maintenance.QueueLossLog",
              "cluster.maintenance.scan",
              "service.queue",
              "kafka.request")
          .map(name -> (Logger) LoggerFactory.getLogger("io.ottla." + name))
          .toList();

  private final String queueName = "q-" + UUID.randomUUID();
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final Api api;

  QueueFixture(Api api) {
    this.api = api;
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    start();
    for (Logger logger : LOGGERS) {
      logger.setLevel(Level.WARN);
      logger.addAppender(this);
    }
    send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    LOGGERS.forEach(logger -> logger.detachAppender(this));
  }

  @Override
  protected void append(ILoggingEvent event) {
    if (event.getFormattedMessage().contains(queueName)) {
      warnings.add(event.getFormattedMessage());
    }
  }

  String name() {
    return queueName;
  }

  Api.Response send(String method, String target, String body) {
    return api.send(
        method, target.replace("$", queueName), body.replace('\'', '"').replace("$", queueName));
  }

  JsonNode get(String target) {
    return api.get(target.replace("$", queueName)).ok(200);
  }

  void publish(String events) {
    send("POST", "/events?topic=$", "[" + events + "]").ok(201);
  }

  /** Takes one event, and acknowledges it with the given type. Returns its value. */
  JsonNode settleNext(String type) {
    JsonNode taken = send("POST", "/queue/$/take", "{'wait_ms':50000}").ok(200);
    send("POST", "/queue/$/ack", "{'%s':%s}".formatted(type, taken.get("lease"))).ok(200);
    return taken.at("/events/0/value");
  }

  /** Waits until the queue's description has fields such as {@code status=ok dead=1}. */
  void awaitFields(String expected) {
    await()
        .untilAsserted(() -> {
          JsonNode queue = get("/queue/$");
          assertThat(
                  Stream.of(expected.split(" "))
                      .map(field -> field.substring(0, field.indexOf('=')))
                      .map(field -> field + "=" + queue.path(field).asString(""))
                      .collect(Collectors.joining(" ")))
              .isEqualTo(expected);
        });
  }

  /** Waits for a warning, and returns all warnings so far. */
  List<String> awaitWarning(String text) {
    await().untilAsserted(() -> assertThat(warnings).anyMatch(warning -> warning.contains(text)));
    return warnings;
  }

  /** Asserts the value of the queue's sample with a label such as {@code outcome='expired'}. */
  void assertMetric(String label, double value) {
    assertThat(api.get("/metrics").text().lines().filter(line -> line.contains(queueName)))
        .filteredOn(line -> line.contains(label.replace('\'', '"')))
        .singleElement()
        .matches(line -> line.endsWith("} " + value));
  }
}
