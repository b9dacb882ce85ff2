package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Sends administrative requests that refer to one cluster, without retries. Thread-safe. */
record ClusterClient(Transport transport, @Nullable String cluster) {
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  Response exchange(Request request) {
    return transport.send(request.query("cluster", cluster).timeout(TIMEOUT)).orThrow();
  }

  Fields send(Request request) {
    return Fields.of(exchange(request));
  }
}
