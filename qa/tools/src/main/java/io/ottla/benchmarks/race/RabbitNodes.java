package io.ottla.benchmarks.race;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConfirmCallback;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.ottla.benchmarks.race.RecordSender.Completion;
import io.ottla.testkit.MachineNetwork;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Three RabbitMQ nodes. A topic or queue is a quorum queue, and publishers wait for confirms. The
 * protocol does not confirm a worker's acknowledgement. Not thread-safe.
 */
final class RabbitNodes extends SystemUnderTest implements JobQueues {
  /** The client's default pool has one thread per core, and handlers block. */
  private final ExecutorService handlerThreads =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());

  RabbitNodes(MachineNetwork network, Path directory) {
    super(Entrant.RABBITMQ, network, directory);
  }

  @Override
  void start() throws IOException, InterruptedException {
    List<String> config =
        new ArrayList<>(
            List.of(
                "loopback_users = none",
                "cluster_formation.peer_discovery_backend = classic_config"));
    for (int node : nodes()) {
      config.add("cluster_formation.classic_config.nodes." + node + " = " + nodeName(node));
    }
    for (int node : nodes()) {
      Files.createDirectories(dataDirectory(node));
      Files.write(file(node, "conf"), config);
    }
    launch();
    awaitReady();
  }

  private String nodeName(int node) {
    return "rabbit@" + network().address(node);
  }

  @Override
  List<String> command(int node) {
    Path data = dataDirectory(node);
    return List.of(
        "env",
        "HOME=" + data,
        "RABBITMQ_NODENAME=" + nodeName(node),
        "RABBITMQ_USE_LONGNAME=true",
        "RABBITMQ_ERLANG_COOKIE=benchmark",
        "RABBITMQ_CONFIG_FILE=" + file(node, "conf"),
        "RABBITMQ_MNESIA_BASE=" + data,
        "RABBITMQ_ENABLED_PLUGINS_FILE=" + data.resolve("plugins"),
        "RABBITMQ_LOG_BASE=" + data,
        "RABBITMQ_LOGS=-",
        "rabbitmq-server");
  }

  /** A node accepts connections only after it has joined the cluster. */
  @Override
  void awaitReady() throws IOException, InterruptedException {
    for (int node : nodes()) {
      Await.until(
          "node " + node + " is ready",
          () -> {
            connect(node).close();
            return true;
          });
    }
  }

  private Connection connect(int node) throws IOException {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost(network().address(node));
    factory.setAutomaticRecoveryEnabled(false);
    factory.setSharedExecutor(handlerThreads);
    try {
      return factory.newConnection();
    } catch (TimeoutException e) {
      throw new IOException(e);
    }
  }

  @Override
  void ensureTopic(String topic, int partitions) throws IOException {
    createQueue(topic);
  }

  @Override
  public void createQueue(String name) throws IOException {
    try (Connection connection = connect(1)) {
      Map<String, Object> arguments =
          Map.of("x-queue-type", "quorum", "x-quorum-initial-group-size", BROKERS);
      connection.createChannel().queueDeclare(name, true, false, false, arguments);
    }
  }

  /** Asks another node than the one that created the queue, which shows that they are a cluster. */
  @Override
  long recordCount(String topic) throws IOException {
    try (Connection connection = connect(BROKERS)) {
      return connection.createChannel().messageCount(topic);
    }
  }

  @Override
  int leaderNodeCount(String topic) {
    return 1;
  }

  @Override
  RecordSender openSender(String topic, ProducerLoad load, RaceOptions options) throws IOException {
    Connection connection = connect(1);
    Channel channel = connection.createChannel();
    NavigableMap<Long, Completion> unconfirmed = new ConcurrentSkipListMap<>();
    channel.confirmSelect();
    channel.addConfirmListener(
        completing(unconfirmed, null), completing(unconfirmed, new IOException("rejected")));
    return new WindowedSender(
        (value, completion) -> {
          unconfirmed.put(channel.getNextPublishSeqNo(), completion);
          channel.basicPublish("", topic, MessageProperties.MINIMAL_PERSISTENT_BASIC, value);
        },
        connection);
  }

  private static ConfirmCallback completing(
      NavigableMap<Long, Completion> unconfirmed, @Nullable Throwable failure) {
    return (number, includesEarlier) -> {
      var settled = unconfirmed.subMap(includesEarlier ? 0L : number, true, number, true);
      for (var next = settled.pollFirstEntry(); next != null; next = settled.pollFirstEntry()) {
        next.getValue().accept(failure);
      }
    };
  }

  @Override
  public void startWorkers(String queue, int count, int prefetch, Workers workers)
      throws IOException {
    List<Connection> connections = new ArrayList<>();
    for (int node : nodes()) {
      connections.add(workers.own(connect(node)));
    }
    for (int i = 0; i < count; i++) {
      Channel channel = connections.get(i % BROKERS).createChannel();
      channel.basicQos(prefetch);
      channel.basicConsume(
          queue,
          false,
          (_, job) -> {
            workers.handle(new String(job.getBody(), StandardCharsets.UTF_8));
            channel.basicAck(job.getEnvelope().getDeliveryTag(), false);
          },
          _ -> {});
    }
  }
}
