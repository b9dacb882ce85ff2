package io.ottla.client.wire;

import io.ottla.client.Internal;
import io.ottla.client.OttlaException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Builds and sends the requests of {@code POST /transaction}. Stateless. */
@Internal
public final class Transactions {
  private Transactions() {}

  /**
   * Builds a request.
   *
   * @param input the fields of the consumed input or the sequence; empty if there is neither
   * @param events the JSON object of each event
   */
  public static Request request(
      @Nullable String cluster, Map<String, Object> input, List<byte[]> events) {
    var body = new ByteArrayOutputStream();
    byte[] inputJson = Json.write(input);
    body.write(inputJson, 0, inputJson.length - 1); // without the closing brace
    if (!input.isEmpty()) {
      body.write(',');
    }
    body.writeBytes("\"events\":[".getBytes(StandardCharsets.UTF_8));
    for (int i = 0; i < events.size(); i++) {
      if (i > 0) {
        body.write(',');
      }
      body.writeBytes(events.get(i));
    }
    body.writeBytes("]}".getBytes(StandardCharsets.UTF_8));
    return Request.post("transaction").query("cluster", cluster).json(body.toByteArray());
  }

  /**
   * Sends a request that has an idempotency key, a sequence or a lease, with retries.
   *
   * @return whether an earlier request had committed the transaction
   * @throws OttlaException whose {@code mayBeAppended} covers all attempts
   */
  public static boolean commit(Transport transport, Request request, Duration timeout) {
    long startNanos = System.nanoTime();
    boolean mayBeAppended = false;
    for (int failures = 1; ; failures++) {
      try {
        return Fields.of(transport.send(request).orThrow()).isTrue("repeated");
      } catch (OttlaException e) {
        if (e.status() == 0 || e.status() >= 500) {
          mayBeAppended = true;
        }
        if (!e.retriable()
            || System.nanoTime() - startNanos >= TimeUnit.NANOSECONDS.convert(timeout)) {
          throw e.withMayBeAppended(mayBeAppended);
        }
      }
      try {
        TimeUnit.NANOSECONDS.sleep(Backoff.DEFAULT.delayNanos(failures));
      } catch (InterruptedException e) {
        throw Transport.interrupted(e).withMayBeAppended(mayBeAppended);
      }
    }
  }
}
