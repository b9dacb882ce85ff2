package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;

/** Captures the output of a {@link StreamBody} without a network connection. */
public final class StreamBodyCapture {
  private StreamBodyCapture() {}

  /** Runs the body to completion on the calling thread and returns its output, decoded as UTF-8. */
  public static String capture(StreamBody body) throws IOException, InterruptedException {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    body.writeTo(new StreamOutput(Channels.newChannel(output)::write));
    return output.toString(UTF_8);
  }
}
