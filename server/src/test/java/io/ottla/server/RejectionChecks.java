package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.ottla.platform.memory.FairShare;
import io.ottla.platform.memory.MemoryPool;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.LoggerFactory;

/**
 * Checks that rejected requests leave no memory reserved, and that they are not logged as failures
 * of the server. It captures the log of the whole process, so its test must be {@code @Isolated}.
 */
public final class RejectionChecks implements AutoCloseable {
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final Logger ottla = (Logger) LoggerFactory.getLogger("io.ottla");
  private final Level previousLevel = ottla.getLevel();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          if (event.getLevel() == Level.ERROR || event.getThrowableProxy() != null) {
            failures.add(event + "\n" + ThrowableProxyUtil.asString(event.getThrowableProxy()));
          }
        }
      };
  private final List<Pool> pools;

  /** A pool, with the class and the name of a field that refers to it. */
  private record Pool(String field, MemoryPool memory) {}

  /** Starts to capture the log of an idle server, which the argument must refer to. */
  public RejectionChecks(Object server) throws IllegalAccessException {
    pools = findPools(server);
    assertThat(pools)
        .map(Pool::field)
        .contains(
            "Dispatcher.requestPool",
            "SlowClientMonitor.responsePool",
            "Config.requestMemory",
            "ReadBufferPool.bufferMemory");
    appender.start();
    root.addAppender(appender);
    ottla.setLevel(Level.INFO);
  }

  /** Waits until all memory is released, and fails if an error or a stack trace was logged. */
  public void assertNothingRemains(String request) {
    if (!reservations().isEmpty()) {
      await()
          .untilAsserted(() -> assertThat(reservations()).as("memory after %s", request).isEmpty());
    }
    assertThat(failures).as("log after %s", request).isEmpty();
  }

  private List<String> reservations() {
    return pools.stream()
        .filter(pool -> pool.memory().reservedBytes() != 0)
        .map(pool -> pool.field() + "=" + pool.memory().reservedBytes())
        .toList();
  }

  /**
   * Finds the pools by following the fields of Ottla's objects, because most pools are private to a
   * handler. It skips mutable collections, which other threads may be changing.
   */
  private static List<Pool> findPools(Object server) throws IllegalAccessException {
    List<Pool> pools = new ArrayList<>();
    Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
    Queue<Object> pending = new ArrayDeque<>(List.of(server));
    while (!pending.isEmpty()) {
      Object object = pending.remove();
      Class<?> type = object.getClass();
      if (type.getName().startsWith("java.util.ImmutableCollections")) {
        Collection<?> elements =
            object instanceof Map<?, ?> map ? map.values() : (Collection<?>) object;
        elements.stream().filter(each -> each != null && visited.add(each)).forEach(pending::add);
      } else if (type.getName().startsWith("io.ottla.")) {
        for (Field field : type.getDeclaredFields()) {
          field.setAccessible(true);
          Object value = Modifier.isStatic(field.getModifiers()) ? null : field.get(object);
          if (value == null || !visited.add(value)) {
            continue;
          }
          if (value instanceof MemoryPool pool && !(pool instanceof FairShare)) {
            pools.add(new Pool(type.getSimpleName() + "." + field.getName(), pool));
          } else {
            pending.add(value);
          }
        }
      }
    }
    return pools;
  }

  @Override
  public void close() {
    ottla.setLevel(previousLevel);
    root.detachAppender(appender);
  }
}
