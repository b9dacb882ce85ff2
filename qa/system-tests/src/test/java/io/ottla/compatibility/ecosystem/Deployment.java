package io.ottla.compatibility.ecosystem;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.Pem;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.support.TypeBasedParameterResolver;

/**
 * The Ottla that all tests of this package share. Thread-safe.
 *
 * <p>By default, it is one server with {@code --dev}. With {@code -Dottla.secured=true}, it is
 * three nodes with TLS and automatic topic creation, and clients use an operator's token.
 *
 * @param directory holds the data and logs of this run, and is kept afterwards
 * @param api a client for the HTTP API of the first server
 * @param endpoint how Kafka clients connect
 */
record Deployment(Path directory, List<ServerProcess> servers, Api api, Endpoint endpoint)
    implements AutoCloseable {
  static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

  private static final String HOST = "127.0.0.1";
  private static final int NODES = 3;

  /** Passes the deployment to tests. It starts on first use, and stops after the last test. */
  static final class Resolver extends TypeBasedParameterResolver<Deployment> {
    @Override
    public Deployment resolveParameter(ParameterContext parameter, ExtensionContext context) {
      return context
          .getRoot()
          .getStore(ExtensionContext.Namespace.GLOBAL)
          .computeIfAbsent(Deployment.class, _ -> start(), Deployment.class);
    }
  }

  private static Deployment start() {
    try {
      Path runs = Files.createDirectories(Path.of("target/ecosystem").toAbsolutePath());
      return Boolean.getBoolean("ottla.secured")
          ? startSecuredNodes(Files.createTempDirectory(runs, "secured-"))
          : startDevServer(Files.createTempDirectory(runs, "dev-"));
    } catch (Exception e) {
      throw new IllegalStateException("Ottla did not start", e);
    }
  }

  private static Deployment startDevServer(Path directory) throws Exception {
    int kafkaPort = FreePorts.find(NODES).getFirst();
    ServerProcess server =
        ServerProcess.start(command(directory, 1, kafkaPort, List.of("--dev")), Program.TIMEOUT);
    server.killAtExit();
    Endpoint endpoint = new Endpoint(HOST + ":" + kafkaPort, "", 1);
    return new Deployment(directory, List.of(server), new Api(server.url()), endpoint);
  }

  private static Deployment startSecuredNodes(Path directory) throws Exception {
    SystemDisk disk = new SystemDisk();
    var authority = CertificateAuthority.open(disk, directory.resolve("certs"));
    authority.issue("server", List.of(HOST, "localhost"));
    CertificateAuthority.open(disk, directory.resolve("peers")).issue("node", List.of(HOST));
    Path tokenFile = directory.resolve("tokens.json");
    Tokens tokens = new Tokens(new TokenFile(disk, tokenFile), InstantSource.system());
    Permissions operator = Permissions.of(Permissions.Role.OPERATOR);
    String token = tokens.create("app", operator, Optional.empty()).secret().reveal();

    int kafkaPort = FreePorts.find(NODES).getFirst();
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int node = 1; node <= NODES; node++) {
      List<String> options =
          List.of(
              "--token-file="
                  + Files.copy(tokenFile, directory.resolve("tokens-" + node + ".json")),
              "--tls-cert=certs/server.pem",
              "--tls-key=certs/server-key.pem",
              "--peer-tls=peers",
              "--create-cluster",
              "--kafka-auto-create-topics");
      commands.add(command(directory, node, kafkaPort, options));
    }
    LocalNodes nodes = LocalNodes.start(commands, Program.TIMEOUT);
    for (ServerProcess node : nodes.all()) {
      assertThat(node.log()).content().as("the ready line").contains("; Kafka: " + HOST + ":");
    }

    trustByDefault(authority.certificate());
    Api api =
        new Api(URI.create("https://app:" + token + "@" + nodes.node(1).url().getAuthority()));
    String security =
        new Guide("operations/security.md")
            .block("Kafka clients", "properties")
            .replace("ca.pem", authority.certificate().toString())
            .replace("TOKEN", token);
    Endpoint endpoint = new Endpoint(HOST + ":" + kafkaPort, security, NODES);
    return new Deployment(directory, nodes.all(), api, endpoint);
  }

  private static ServerProcess.Command command(
      Path directory, int node, int kafkaPort, List<String> options) {
    PackagedServer packaged = PackagedServer.find(ROOT);
    List<String> arguments = new ArrayList<>(options);
    arguments.addAll(
        List.of("--port", "0", "--kafka-port=" + kafkaPort, "--data-dir=data-" + node));
    Path log = directory.resolve("server-" + node + ".log");
    return new ServerProcess.Command(
        packaged.classPath(), packaged.jvmOptions(), arguments, directory, log);
  }

  /** Makes the HTTP clients of this JVM trust a certificate authority. */
  private static void trustByDefault(Path certificate) throws Exception {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry("ca", Pem.readCertificates(certificate).getFirst());
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    SSLContext.setDefault(context);
  }

  /** Creates a directory for the files and the log of one program. */
  Path newDirectory(String name) throws IOException {
    return Files.createDirectory(directory.resolve(name));
  }

  /** Kills the servers, and fails if one of them has logged an error. */
  @Override
  public void close() throws IOException {
    endpoint.close();
    api.close();
    List<String> lines = new ArrayList<>();
    for (ServerProcess server : servers) {
      lines.addAll(Files.readAllLines(server.log()));
    }
    servers.forEach(ServerProcess::close);
    assertThat(lines).filteredOn(line -> line.contains(" ERROR ")).isEmpty();
  }
}
