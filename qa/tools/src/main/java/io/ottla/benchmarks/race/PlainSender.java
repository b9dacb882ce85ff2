package io.ottla.benchmarks.race;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * Publishes each record with an HTTP request of its own. It does not wait for earlier ones, up to a
 * limit. Values must be JSON in ASCII. One owner at a time.
 */
final class PlainSender implements RecordSender {
  private static final int MAX_IN_FLIGHT = 16;

  private final ExecutorService threads = Executors.newFixedThreadPool(MAX_IN_FLIGHT);
  private final Deque<PlainClient> idleClients = new ConcurrentLinkedDeque<>();
  private final String topic;
  private final boolean hasKeys;
  private final Consumer<String> onStored;
  private long sentCount;

  /**
   * Creates a sender, whose connections {@code owner} closes.
   *
   * @param hasKeys whether each record gets a key of its own
   * @param onStored receives each acknowledged value, on any thread
   */
  PlainSender(
      InetSocketAddress server,
      String topic,
      boolean hasKeys,
      Workers owner,
      Consumer<String> onStored)
      throws IOException {
    this.topic = topic;
    this.hasKeys = hasKeys;
    this.onStored = onStored;
    for (int i = 0; i < MAX_IN_FLIGHT; i++) {
      idleClients.add(owner.own(new PlainClient(server)));
    }
  }

  @Override
  public void send(byte[] value, Completion completion) {
    String text = new String(value, StandardCharsets.UTF_8);
    String key = hasKeys ? ",\"key\":\"" + sentCount++ + '"' : "";
    String body = "{\"topic\":\"" + topic + '"' + key + ",\"value\":" + text + "}";
    threads.execute(() -> {
      PlainClient client = idleClients.removeFirst();
      try {
        client.send("POST /events", body);
        onStored.accept(text);
        completion.accept(null);
      } catch (IOException e) {
        completion.accept(e);
      } finally {
        idleClients.addLast(client);
      }
    });
  }

  @Override
  public void close() {
    threads.close();
  }
}
