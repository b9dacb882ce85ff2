package io.ottla.torture.hostile;

import io.ottla.testkit.RawConnection;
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
 * Requests that a server has to refuse, most of them. Each begins as an example of the server's own
 * description, of which some fields are changed. In half of them, bytes are changed as well. Each
 * has a connection of its own. One owner, the attacker.
 */
public final class MalformedRequests {
  private static final int MOST_CHANGES = 3;
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final long RECONNECT_NANOS = 20_000_000;
  private static final int SHOWN_BYTES = 600;

  /** Fields whose other values would keep the server busy with something else than requests. */
  private static final Set<String> UNTOUCHED = Set.of("partitions", "num_brokers", "id", "wait_ms");

  /** An operation that would leave nothing to attack. */
  private static final String LAST = "deleteCluster";

  private final InetSocketAddress server;
  private final String host;
  private final Findings findings;
  private final Answers answers;
  private final RequestGenerator maker;
  private final List<ApiRequest> examples = new ArrayList<>();
  private final LongAdder unanswered = new LongAdder();

  /**
   * @param api the description that the server gives of itself
   * @param findings gets the answers that show a failure of the server
   */
  public MalformedRequests(InetSocketAddress server, ApiDescription api, Findings findings) {
    this.server = server;
    this.host = server.getHostString() + ":" + server.getPort();
    this.findings = findings;
    this.answers = new Answers(findings);
    this.maker = new RequestGenerator(api, UNTOUCHED);
    for (Operation operation : api.operations()) {
      if (!operation.id().equals(LAST)) {
        examples.addAll(maker.examples(operation));
      }
    }
  }

  /** Sends that many requests from several threads, and returns when all are answered. */
  public void send(long count, int threads, SplittableRandom random) throws InterruptedException {
    AtomicLong left = new AtomicLong(count);
    List<Thread> senders = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      SplittableRandom own = random.split();
      senders.add(
          Thread.startVirtualThread(
              () -> {
                while (left.getAndDecrement() > 0) {
                  send(next(own));
                }
              }));
    }
    for (Thread sender : senders) {
      sender.join();
    }
  }

  private byte[] next(SplittableRandom random) {
    ApiRequest request = examples.get(random.nextInt(examples.size()));
    for (int i = random.nextInt(1, MOST_CHANGES + 1); i > 0; i--) {
      request =
          maker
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
        // The server may have answered and closed before it had read everything.
      }
      judge(request, connection);
    } catch (IOException e) {
      findings.add(Anomaly.NOT_HEALED, "no connection to the server: " + e.getMessage());
      LockSupport.parkNanos(RECONNECT_NANOS);
    }
  }

  private RawConnection connect() throws IOException {
    return RawConnection.open(server, PATIENCE);
  }

  /** Reads all answers. Bytes that are no answer are a finding, and so is silence. */
  private void judge(byte[] request, RawConnection connection) {
    try {
      Optional<RawConnection.RawResponse> answer = connection.read();
      if (answer.isEmpty()) {
        unanswered.increment();
      }
      while (answer.isPresent()) {
        String text = "HTTP/1.1 " + answer.get().status() + " \n" + answer.get().text();
        answers.add(shown(request), Answer.parse(text));
        answer = answer.get().closesConnection() ? Optional.empty() : connection.read();
      }
    } catch (SocketTimeoutException e) {
      findings.add(Anomaly.UNEXPECTED_ANSWER, shown(request) + " was never answered");
    } catch (IOException | RuntimeException e) {
      if (!String.valueOf(e.getMessage()).contains("reset")) {
        findings.add(Anomaly.UNEXPECTED_ANSWER, shown(request) + ": " + e.getMessage());
      }
    }
  }

  private static String shown(byte[] request) {
    int length = Math.min(request.length, SHOWN_BYTES);
    return new String(request, 0, length, StandardCharsets.ISO_8859_1)
        .replace("\r", "\\r")
        .replace("\n", "\\n");
  }

  /**
   * Returns the number of requests after which the server only closed the connection. Most were cut
   * within their head.
   */
  public long unanswered() {
    return unanswered.sum();
  }

  /** Returns the number of answers by status and code. */
  public Map<String, Integer> answers() {
    return answers.counts();
  }
}
