package io.ottla.benchmarks.race;

import io.nats.client.Connection;
import io.nats.client.ErrorListener;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamManagement;
import io.nats.client.JetStreamOptions;
import io.nats.client.JetStreamSubscription;
import io.nats.client.Message;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.PullSubscribeOptions;
import io.nats.client.api.ConsumerConfiguration;
import io.nats.client.api.RetentionPolicy;
import io.nats.client.api.StorageType;
import io.nats.client.api.StreamConfiguration;
import io.ottla.testkit.MachineNetwork;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Three NATS servers that fsync every write, which needs version 2.10 or later. A topic or queue is
 * a JetStream stream on disk, and a queue has a durable pull consumer. Not thread-safe.
 */
final class NatsNodes extends SystemUnderTest implements JobQueues {
  private static final int CLIENT_PORT = 4222;
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(2);

  /** A request to the management API. */
  private interface Call<T> {
    T run(JetStreamManagement streams) throws IOException, JetStreamApiException;
  }

  NatsNodes(MachineNetwork network, Path directory) {
    super(Entrant.NATS, network, directory);
  }

  @Override
  void start() throws IOException, InterruptedException {
    String routes =
        nodes().stream()
            .map(node -> "nats://" + peerAddress(node))
            .collect(Collectors.joining(","));
    for (int node : nodes()) {
      Files.write(
          file(node, "conf"),
          List.of(
              "server_name: node-" + node,
              "listen: " + clientAddress(node),
              "cluster { name: race, listen: %s, routes: [%s] }"
                  .formatted(peerAddress(node), routes),
              "jetstream { store_dir: \"%s\", sync_interval: always }"
                  .formatted(dataDirectory(node))));
    }
    launch();
    awaitReady();
  }

  private String peerAddress(int node) {
    return network().address(node) + ":" + PEER_PORT;
  }

  private String clientAddress(int node) {
    return network().address(node) + ":" + CLIENT_PORT;
  }

  @Override
  List<String> command(int node) {
    return List.of("nats-server", "--config", file(node, "conf").toString());
  }

  @Override
  void awaitReady() throws IOException, InterruptedException {
    Await.until(
        "JetStream has a leader", () -> manage(JetStreamManagement::getStreamNames) != null);
  }

  private Connection connect(int node) throws IOException, InterruptedException {
    return Nats.connect(
        Options.builder()
            .server(clientAddress(node))
            .errorListener(new ErrorListener() {})
            .build());
  }

  private <T> T manage(Call<T> call) throws IOException, InterruptedException {
    Connection connection = connect(1);
    try {
      return call.run(connection.jetStreamManagement());
    } catch (JetStreamApiException e) {
      throw new IOException(e);
    } finally {
      connection.close();
    }
  }

  private void ensureStream(String name, RetentionPolicy retention)
      throws IOException, InterruptedException {
    StreamConfiguration stream =
        StreamConfiguration.builder()
            .name(name)
            .subjects(name)
            .retentionPolicy(retention)
            .storageType(StorageType.File)
            .replicas(BROKERS)
            .build();
    Await.until(name + " exists", () -> manage(streams -> streams.addStream(stream)) != null);
  }

  @Override
  void ensureTopic(String topic, int partitions) throws IOException, InterruptedException {
    ensureStream(topic, RetentionPolicy.Limits);
  }

  @Override
  public void createQueue(String name) throws IOException, InterruptedException {
    ensureStream(name, RetentionPolicy.WorkQueue);
    var consumer = ConsumerConfiguration.builder().durable(name).ackWait(LEASE).build();
    Await.until(
        name + " has a consumer",
        () -> manage(streams -> streams.addOrUpdateConsumer(name, consumer)) != null);
  }

  @Override
  long recordCount(String topic) throws IOException, InterruptedException {
    return manage(streams -> streams.getStreamInfo(topic)).getStreamState().getLastSequence();
  }

  @Override
  int leaderNodeCount(String topic) {
    return 1;
  }

  @Override
  RecordSender openSender(String topic, ProducerLoad load, RaceOptions options)
      throws IOException, InterruptedException {
    Connection connection = connect(1);
    JetStream stream =
        connection.jetStream(JetStreamOptions.builder().requestTimeout(Await.TIMEOUT).build());
    return new WindowedSender(
        (value, completion) -> {
          var _ =
              stream
                  .publishAsync(topic, value)
                  .whenComplete((_, failure) -> completion.accept(failure));
        },
        connection);
  }

  @Override
  public void startWorkers(String queue, int count, int prefetch, Workers workers)
      throws IOException, InterruptedException {
    List<JetStream> streams = new ArrayList<>();
    for (int node : nodes()) {
      streams.add(workers.own(connect(node)).jetStream());
    }
    for (int i = 0; i < count; i++) {
      JetStreamSubscription subscription;
      try {
        subscription =
            streams.get(i % BROKERS).subscribe(null, PullSubscribeOptions.fastBind(queue, queue));
      } catch (JetStreamApiException e) {
        throw new IOException(e);
      }
      workers.repeat(() -> {
        List<Message> jobs = subscription.fetch(prefetch, POLL_TIMEOUT);
        for (Message job : jobs) {
          workers.handle(new String(job.getData(), StandardCharsets.UTF_8));
          if (job.equals(jobs.getLast())) {
            job.ackSync(Await.TIMEOUT);
          } else {
            job.ack();
          }
        }
      });
    }
  }
}
