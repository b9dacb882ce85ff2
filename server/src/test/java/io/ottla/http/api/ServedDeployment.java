package io.ottla.http.api;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.listener.KafkaAddress;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.http.handler.metrics.KafkaStats;
import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.service.Services;
import io.ottla.service.webhook.EndpointPolicy;
import io.ottla.service.webhook.WebhookClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/** A deployment in a directory of the test's, behind a listener on a port of its own. */
final class ServedDeployment implements AutoCloseable {
  private final Deployment deployment;
  private final Services useCases;
  private final HttpServer server;

  private ServedDeployment(Deployment deployment, HttpServer.Config config) {
    this.deployment = deployment;
    this.useCases =
        Services.of(
            deployment,
            InstantSource.system(),
            new WebhookClient(new EndpointPolicy(true, List.of())));
    this.server = HttpServer.start(config);
    server.serve(useCases);
  }

  static ServedDeployment open(Path dataDirectory) throws IOException {
    return open(dataDirectory, DiskReserve.automatic());
  }

  static ServedDeployment open(Path dataDirectory, DiskReserve reserve) throws IOException {
    // Anybody may manage tokens here, so that these routes are tried like all others.
    TokenFile tokens = new TokenFile(new SystemDisk(), dataDirectory.resolve("tokens.json"));
    return open(
        dataDirectory,
        reserve,
        new HttpServer.Config("127.0.0.1", 0)
            .securedBy(
                new HttpServer.Security(
                    AuthenticatorChain.OPEN,
                    Optional.of(new Tokens(tokens, InstantSource.system())),
                    Optional.empty(),
                    AllowedOrigins.of("127.0.0.1"))));
  }

  /** Opens a deployment that is protected like this. */
  static ServedDeployment open(Path dataDirectory, HttpServer.Security security)
      throws IOException {
    return open(
        dataDirectory,
        DiskReserve.automatic(),
        new HttpServer.Config("127.0.0.1", 0).securedBy(security));
  }

  private static ServedDeployment open(
      Path dataDirectory, DiskReserve reserve, HttpServer.Config config) throws IOException {
    return new ServedDeployment(
        Deployment.open(
            new Deployment.Config(
                List.of(dataDirectory),
                new ServerAddress("127.0.0.1", 8080, KafkaAddress.withoutDefaultPort("127.0.0.1")),
                new SystemDisk(),
                InstantSource.system(),
                new BrokerSettings(
                    replication(), 100, 50, Duration.ofMillis(50), Duration.ofMillis(50)),
                reserve)),
        config);
  }

  /**
   * Returns the small limits of tests, with the election time-outs of production. With those of
   * tests, a short stall of a busy machine elects new leaders, and consumers lose their positions.
   */
  private static ReplicationSettings replication() {
    ReplicationSettings production = ReplicationSettings.production();
    ReplicationSettings tests = ReplicationSettings.forTests();
    return new ReplicationSettings(
        production.electionTimeoutMin(),
        production.electionTimeoutMax(),
        tests.firstElectionTimeoutMin(),
        tests.firstElectionTimeoutMax(),
        tests.journalSegmentBytes(),
        tests.journalPreallocateBytes(),
        tests.checkpointIntervalBytes(),
        tests.checkpointInterval(),
        tests.lagRetentionBytes(),
        tests.lagRetentionEntries(),
        tests.stallTimeout(),
        tests.leaderBalanceInterval());
  }

  int port() {
    return server.port();
  }

  /** Nothing here opens ports for Kafka's clients, so a cluster that wants some is never ready. */
  void wantNoKafkaPorts() {
    deployment
        .onlineClusters()
        .forEach(cluster -> cluster.locator().ports().reconfigure(KafkaPorts.NONE));
  }

  /** Shows these numbers as those of Kafka's clients. */
  void showKafka(KafkaStats numbers) {
    server.showKafka(() -> numbers);
  }

  void showPeerCertificate(Instant until) {
    server.showPeerCertificate(() -> until);
  }

  /**
   * Returns the time that an entry would get now. It may be a millisecond behind the wall clock.
   */
  long guardedMs() {
    return deployment.onlineClusters().getFirst().clock().millis();
  }

  /** The number of requests under way, including streams. */
  int requestsUnderWay() {
    return server.requestsUnderWay();
  }

  Api api() {
    return new Api(server::port);
  }

  /** What a server does first when it stops. */
  void stopListening() {
    deployment.endLongPolls();
    server.stop();
  }

  @Override
  public void close() throws IOException {
    stopListening();
    useCases.close();
    deployment.close();
  }
}
