package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.TakeEvents;
import io.ottla.service.webhook.WebhookClient.TargetAnswer;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Webhook;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Runs a sender for each webhook of the clusters that this node leads. Thread-safe. */
public final class Webhooks implements AutoCloseable {
  /** The settings of a new webhook. Its lease outlasts a request. */
  public static final QueueSettings USUAL =
      new QueueSettings(
          QueueSettings.LATEST, 40_000, WebhookSender.RETRY_SECONDS.size() + 1, false, false);

  final MemoryPool bodies = new MemoryPool(32 << 20);
  final Queues queues;
  final TakeEvents take;
  final WebhookClient connection;
  private final TopicDirectory directory;
  private final Map<UUID, WebhookSender> senders = new ConcurrentHashMap<>();
  private final RecurringTask watch;

  public Webhooks(TopicDirectory directory, TakeEvents take, WebhookClient connection) {
    this.directory = directory;
    this.queues = new Queues(directory);
    this.take = take;
    this.connection = connection;
    this.watch =
        new RecurringTask(
            "webhooks", Duration.ofSeconds(1), directory.activity(), this::startSenders);
  }

  @JsonTypeName("webhook_sender_state")
  private record AskSender(UUID webhook) implements NodeQuery<SenderState> {}

  private record SenderState(boolean isDown, List<TargetAnswer> answers) {}

  private SenderState stateOf(UUID webhook) {
    WebhookSender sender = senders.get(webhook);
    return sender == null
        ? new SenderState(false, List.of())
        : new SenderState(sender.isDown(), sender.answers());
  }

  private Stream<SenderState> states(ServedQueue queue) {
    UUID id = queue.queue().id();
    return Stream.concat(
        Stream.of(stateOf(id)),
        directory.peerQueries().queryAll(new AskSender(id)).values().stream());
  }

  public void start() {
    directory.peerQueries().registerHandler(AskSender.class, asked -> stateOf(asked.webhook()));
    watch.start(Thread.ofVirtual());
  }

  boolean sendsFor(ServingCluster cluster) {
    return !watch.isClosed() && directory.serves(cluster);
  }

  private void startSenders() {
    directory.clusters().stream()
        .filter(this::sendsFor)
        .flatMap(cluster -> queues.in(cluster).stream())
        .filter(queue -> queue.queue().webhook().isPresent())
        .forEach(this::senderOf);
  }

  private WebhookSender senderOf(ServedQueue queue) {
    return senders.computeIfAbsent(
        queue.queue().id(),
        id -> {
          WebhookSender sender =
              new WebhookSender(this, queue.whole().only(one -> !one.group().hasRemoteLeader()));
          Loop.create(Thread.ofVirtual(), "webhook-" + id, () -> turn(id, sender)).start();
          return sender;
        });
  }

  private boolean turn(UUID id, WebhookSender sender) throws InterruptedException {
    boolean goesOn = sender.turn();
    if (!goesOn) {
      senders.remove(id);
    }
    return goesOn;
  }

  /** Returns the URL if the server may send to it now. Each request checks it again. */
  public ServiceResult<String> check(String url) {
    try {
      connection.rules().check(url);
      return ServiceResult.ok(url);
    } catch (IOException e) {
      return ServiceResult.rejected(
          ServiceError.invalid("url", "url cannot be used: " + e.getMessage()));
    }
  }

  /** Returns the webhook with a new secret. For a day, its present one signs, too. */
  public static Webhook rotated(Webhook old) {
    byte[] key = new byte[32];
    new SecureRandom().nextBytes(key);
    String secret = WebhookMessage.SECRET_PREFIX + Base64.getEncoder().encodeToString(key);
    var secrets = Stream.concat(Stream.of(secret), old.secrets().stream().limit(1)).toList();
    return new Webhook(old.url(), secrets, System.currentTimeMillis());
  }

  /** Sends a message that is no event. If it succeeds, a target that was down gets events again. */
  public TargetAnswer test(ServedQueue queue) {
    byte[] body = "{\"type\":\"ottla.test\"}".getBytes(UTF_8);
    var message = new WebhookMessage("msg_test_" + UUID.randomUUID(), "", body);
    TargetAnswer answer = connection.post(queue.queue().webhook().orElseThrow(), message);
    senderOf(queue).note(answer);
    return answer;
  }

  /** Returns {@code sending}, {@code down} or {@code paused}. */
  public String state(ServedQueue queue) {
    return queue.queue().settings().paused()
        ? "paused"
        : states(queue).anyMatch(SenderState::isDown) ? "down" : "sending";
  }

  /** Returns the last answers that this node has got, the newest first. */
  public List<TargetAnswer> answers(ServedQueue queue) {
    return states(queue)
        .flatMap(state -> state.answers().stream())
        .sorted(Comparator.comparing(TargetAnswer::at).reversed())
        .limit(WebhookSender.ANSWERS_KEPT)
        .toList();
  }

  @Override
  public void close() {
    watch.close();
  }
}
