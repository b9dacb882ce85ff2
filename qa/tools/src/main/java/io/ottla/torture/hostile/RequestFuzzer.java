package io.ottla.torture.hostile;

import io.ottla.driver.RawConnection;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.ApiRequest;
import io.ottla.testkit.openapi.Operation;
import io.ottla.testkit.openapi.RequestGenerator;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends fuzzed requests, most of which the server must reject. Each is an example from the server's
 * OpenAPI description with some fields changed, and half also get byte-level mutations. Every
 * request uses a new connection. Controlled by the fault injection thread only.
 */
public final class RequestFuzzer {
  private static final int MAX_CHANGES = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long RECONNECT_NANOS = 20_000_000;
  private static final int MAX_REPORTED_BYTES = 600;

  /**
   * Fields that are not fuzzed, because other values would tie up the server with work other than
   * request handling.
   */
  private static final Set<String> EXCLUDED_FIELDS =
      Set.of("partitions", "num_brokers", "id", "wait_ms");

  /** Not fuzzed, because it would delete the cluster under test. */
  private static final String EXCLUDED_OPERATION = "deleteCluster";

  private final InetSocketAddress server;
  private final String host;
  private final Findings findings;
  private final ResponseTally responses;
  private final RequestGenerator generator;
  private final List<ApiRequest> examples = new ArrayList<>();
  private final LongAdder closedWithoutResponse = new LongAdder();

  /**
   * Creates a fuzzer.
   *
   * @param api the server's OpenAPI description
   * @param findings receives an anomaly for each response that indicates a server failure
   */
  public RequestFuzzer(InetSocketAddress server, ApiDescription api, Findings findings) {
    this.server = server;
    this.host = server.getHostString() + ":" + server.getPort();
    this.findings = findings;
    this.responses = new ResponseTally(findings);
    this.generator = new RequestGenerator(api, EXCLUDED_FIELDS);
    for (Operation operation : api.operations()) {
      if (!operation.id().equals(EXCLUDED_OPERATION)) {
        examples.addAll(generator.examples(operation));
      }
    }
  }

  /** Sends {@code count} requests from several threads, and blocks until all have completed. */
  public void send(long count, int threads, SplittableRandom random) throws InterruptedException {
    AtomicLong remaining = new AtomicLong(count);
    List<Thread> senders = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      SplittableRandom threadRandom = random.split();
      senders.add(
          Thread.startVirtualThread(() -> {
            while (remaining.getAndDecrement() > 0) {
              send(nextRequest(threadRandom));
            }
          }));
    }
    for (Thread sender : senders) {
      sender.join();
    }
  }

  private byte[] nextRequest(SplittableRandom random) {
    ApiRequest request = examples.get(random.nextInt(examples.size()));
    for (int i = random.nextInt(1, MAX_CHANGES + 1); i > 0; i--) {
      request =
          generator
              .randomMutation(request, random)
              .map(RequestGenerator.Mutation::request)
              .orElse(request);
    }
    byte[] bytes = request.bytes(host);
    return random.nextBoolean() ? bytes : ByteMutations.mutate(bytes, random);
  }

  private void send(byte[] request) {
    try (RawConnection connection = connect()) {
      try {
        connection.send(request);
        connection.shutdownOutput();
      } catch (IOException e) {
        // The server may respond and close the connection before reading the entire request.
      }
      verifyResponses(request, connection);
    } catch (IOException e) {
      findings.add(Anomaly.NOT_RECOVERED, "cannot connect to the server: " + e.getMessage());
      LockSupport.parkNanos(RECONNECT_NANOS);
    }
  }

  private RawConnection connect() throws IOException {
    return RawConnection.open(server, TIMEOUT);
  }

  /** Reads all responses. Records an anomaly on invalid HTTP or on a timeout. */
  private void verifyResponses(byte[] request, RawConnection connection) {
    try {
      Optional<RawConnection.RawResponse> response = connection.read();
      if (response.isEmpty()) {
        closedWithoutResponse.increment();
      }
      while (response.isPresent()) {
        String text = "HTTP/1.1 " + response.get().status() + " \n" + response.get().text();
        responses.add(describe(request), ResponseSummary.parse(text));
        response = response.get().closesConnection() ? Optional.empty() : connection.read();
      }
    } catch (SocketTimeoutException e) {
      findings.add(Anomaly.UNEXPECTED_RESPONSE, "no response to " + describe(request));
    } catch (IOException | RuntimeException e) {
      if (!String.valueOf(e.getMessage()).contains("reset")) {
        findings.add(Anomaly.UNEXPECTED_RESPONSE, describe(request) + ": " + e.getMessage());
      }
    }
  }

  private static String describe(byte[] request) {
    int length = Math.min(request.length, MAX_REPORTED_BYTES);
    return new String(request, 0, length, StandardCharsets.ISO_8859_1)
        .replace("\r", "\\r")
        .replace("\n", "\\n");
  }

  /**
   * Returns the number of requests for which the server closed the connection without a response,
   * typically because their headers were truncated.
   */
  public long closedWithoutResponse() {
    return closedWithoutResponse.sum();
  }

  /** Returns the number of responses by status and error code. */
  public Map<String, Integer> responseCounts() {
    return responses.counts();
  }
}
