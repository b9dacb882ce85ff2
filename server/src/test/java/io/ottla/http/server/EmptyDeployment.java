package io.ottla.http.server;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.http.handler.metrics.ServerCounts;
import io.ottla.http.routing.Route;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.service.Services;
import io.ottla.service.TestServices;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * Provides all routes for a deployment without clusters, so requests are parsed but find no
 * resources.
 */
public final class EmptyDeployment implements AutoCloseable {
  private final Deployment deployment;
  private final Services services;
  private final Tokens tokens;

  public EmptyDeployment(Path directory) throws IOException {
    BrokerSettings settings =
        new BrokerSettings(
            TestReplicationSettings.create(),
            100,
            50,
            Duration.ofMillis(50),
            Duration.ofMillis(50));
    deployment =
        Deployment.open(
            TestDeployment.config(
                List.of(directory),
                "127.0.0.1",
                8080,
                new SystemDisk(),
                InstantSource.system(),
                settings),
            Optional::empty);
    services = TestServices.start(deployment);
    tokens =
        new Tokens(
            new TokenFile(new SystemDisk(), directory.resolve("tokens.json")),
            InstantSource.system());
  }

  public List<Route> routes() {
    return Routes.of(
            services,
            new ServerCounts(),
            new AuditLog(),
            Optional.of(tokens),
            List::of,
            Optional::empty,
            "")
        .routes;
  }

  @Override
  public void close() throws IOException {
    services.close();
    deployment.close();
  }
}
