package io.ottla.http.server;

import io.ottla.access.token.TokenFile;
import io.ottla.access.token.Tokens;
import io.ottla.broker.UseCases;
import io.ottla.broker.host.BrokerSettings;
import io.ottla.broker.host.Deployment;
import io.ottla.disk.SystemDisk;
import io.ottla.http.caller.AuditEntries;
import io.ottla.http.metrics.ServerCounts;
import io.ottla.http.request.Route;
import io.ottla.replication.group.ReplicationSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/** All routes over a deployment without clusters: requests are read, and then find nothing. */
final class EmptyDeployment implements AutoCloseable {
  private final Deployment deployment;
  private final UseCases useCases;
  private final Tokens tokens;

  EmptyDeployment(Path directory) throws IOException {
    BrokerSettings settings =
        new BrokerSettings(
            ReplicationSettings.forTests(), 100, 50, Duration.ofMillis(50), Duration.ofMillis(50));
    deployment =
        Deployment.open(
            new Deployment.Config(
                List.of(directory),
                "127.0.0.1",
                8080,
                new SystemDisk(),
                InstantSource.system(),
                settings));
    useCases = UseCases.of(deployment, InstantSource.system());
    tokens =
        new Tokens(
            new TokenFile(new SystemDisk(), directory.resolve("tokens.json")),
            InstantSource.system());
  }

  List<Route> routes() {
    return Routes.of(
            useCases, new ServerCounts(), new AuditEntries(), Optional.of(tokens), List.of(), "")
        .routes();
  }

  @Override
  public void close() throws IOException {
    useCases.close();
    deployment.close();
  }
}
