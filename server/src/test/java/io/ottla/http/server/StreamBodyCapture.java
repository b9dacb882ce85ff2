package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataWriter;
import io.helidon.webserver.ConnectionContext;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.platform.memory.MemoryReservation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;

/** Captures the output of a {@link StreamBody} without a network connection. */
public final class StreamBodyCapture {
  private StreamBodyCapture() {}

  /** Runs the body to completion on the calling thread and returns its output, decoded as UTF-8. */
  public static String capture(StreamBody body) throws IOException, InterruptedException {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    DataWriter writer =
        (DataWriter)
            Proxy.newProxyInstance(
                StreamBodyCapture.class.getClassLoader(),
                new Class<?>[] {DataWriter.class},
                (_, _, arguments) -> {
                  ((BufferData) arguments[0]).writeTo(output);
                  return null;
                });
    ConnectionContext connection =
        (ConnectionContext)
            Proxy.newProxyInstance(
                StreamBodyCapture.class.getClassLoader(),
                new Class<?>[] {ConnectionContext.class},
                (_, _, _) -> writer);
    Duration minute = Duration.ofMinutes(1);
    try (SlowClientMonitor clients =
        SlowClientMonitor.start(
            new SlowClientMonitor.HttpTimeouts(minute, minute, minute, Long.MAX_VALUE))) {
      body.writeTo(
          new StreamOutput(
              clients, clients.register(connection, false), MemoryReservation.unbounded(), false));
    }
    return output.toString(UTF_8);
  }
}
