package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataWriter;
import io.helidon.webserver.ConnectionContext;
import io.ottla.http.wire.response.SlowClients;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.platform.memory.MemoryReservation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;

/** Takes what a stream's body writes, without a connection. */
public final class StreamTaker {
  private StreamTaker() {}

  /** All that it writes until it ends. */
  public static String all(StreamBody body) throws IOException, InterruptedException {
    ByteArrayOutputStream taken = new ByteArrayOutputStream();
    DataWriter writer =
        (DataWriter)
            Proxy.newProxyInstance(
                StreamTaker.class.getClassLoader(),
                new Class<?>[] {DataWriter.class},
                (_, _, arguments) -> {
                  ((BufferData) arguments[0]).writeTo(taken);
                  return null;
                });
    ConnectionContext connection =
        (ConnectionContext)
            Proxy.newProxyInstance(
                StreamTaker.class.getClassLoader(),
                new Class<?>[] {ConnectionContext.class},
                (_, _, _) -> writer);
    Duration minute = Duration.ofMinutes(1);
    try (SlowClients clients =
        SlowClients.start(new SlowClients.HttpTimeouts(minute, minute, minute, Long.MAX_VALUE))) {
      body.writeTo(
          new StreamOutput(
              clients, clients.begin(connection, false), MemoryReservation.unbounded(), false));
    }
    return taken.toString(UTF_8);
  }
}
