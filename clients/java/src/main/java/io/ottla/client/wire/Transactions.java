package io.ottla.client.wire;

import io.ottla.client.Internal;
import io.ottla.client.OttlaException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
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
   * @param waitsAtLimits see {@link Transport#callWithRetries}
   * @return whether an earlier request had committed the transaction
   * @throws OttlaException whose {@code mayBeAppended} covers all attempts
   */
  public static boolean commit(
      Transport transport,
      Request request,
      Duration timeout,
      boolean waitsAtLimits,
      Consumer<String> warnings) {
    return transport.callWithRetries(
        request,
        timeout,
        waitsAtLimits,
        warnings,
        response -> Fields.of(response).require("committed").isTrue("repeated"));
  }
}
