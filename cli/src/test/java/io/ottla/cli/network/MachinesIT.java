package io.ottla.cli.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ottla.cli.documents.ShellSession;
import io.ottla.cli.documents.ShownCommand;
import io.ottla.client.admin.NodeDescription;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.testkit.MachineNetwork;
import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code docs/machines.md} is followed as it is printed. The three machines have nothing yet, and
 * networks of their own.
 */
class MachinesIT {
  private static final int MACHINES = 3;
  private static final Duration LONG = Duration.ofSeconds(90);

  /** What the commands use of the checkout, in which a person would type them. */
  private static final List<String> LINKS = List.of("ottla", "examples");

  private final List<Process> servers = new ArrayList<>();

  @TempDir private Path directory;

  @AfterEach
  void endServers() throws IOException, InterruptedException {
    for (Process server : servers) {
      server.destroyForcibly().waitFor();
    }
    for (String name : LINKS) {
      Files.deleteIfExists(directory.resolve(name));
    }
  }

  /** Returns the blocks of code on the page, in its order. */
  private static List<String> blocks(MachineNetwork network) throws IOException {
    String first = network.address(1);
    String page =
        Files.readString(SecuredServer.ROOT.resolve("docs/machines.md"))
            .replace("10.0.0.", first.substring(0, first.length() - 1));
    String[] parts = page.split("```[a-z]*\n", -1);
    List<String> blocks = new ArrayList<>();
    for (int i = 1; i < parts.length; i += 2) {
      blocks.add(parts[i]);
    }
    return blocks;
  }

  private static String block(List<String> blocks, String text) {
    return assertThat(blocks).filteredOn(block -> block.contains(text)).singleElement().actual();
  }

  private Path home(int machine) {
    return directory.resolve("machine-" + machine);
  }

  private Process launch(MachineNetwork network, int machine) throws IOException {
    PackagedServer packaged = PackagedServer.find(SecuredServer.ROOT);
    Process server =
        new ServerProcess.Command(
                network.launcher(machine),
                packaged.classPath(),
                packaged.jvmOptions(),
                List.of("--config", "ottla.yaml"),
                home(machine),
                home(machine).resolve("server.log"))
            .launch();
    servers.add(server);
    return server;
  }

  /** The README and the HTTP guide, typed at a node that passes everything on. */
  @Test
  void theTourIsTrueOnANodeThatDoesNotLead() throws Exception {
    OtherMachine.assumePossible();
    assumeThat(MachineNetwork.isPossible()).as("ip, nft or tc is missing").isTrue();
    for (String name : LINKS) {
      Files.createSymbolicLink(
          directory.resolve(name), SecuredServer.ROOT.resolve(name).normalize());
    }
    Files.writeString(directory.resolve(".curlrc"), "silent\nshow-error\n");
    Path brokers = Files.createDirectories(directory.resolve("ottla-data/main"));
    try (MachineNetwork network = MachineNetwork.create(MACHINES)) {
      List<String> peers = new ArrayList<>();
      for (int machine = 1; machine <= MACHINES; machine++) {
        peers.add(network.address(machine) + ":9091");
      }
      for (int machine = 1; machine <= MACHINES; machine++) {
        Files.writeString(
            Files.createDirectory(home(machine)).resolve("ottla.yaml"),
            "host: %s\ninsecure: true\npeer: %s\njoin: %s\n"
                .formatted(network.address(machine), peers.get(machine - 1), peers));
        // Some commands look into the files of the server.
        Files.createSymbolicLink(
            brokers.resolve("broker-" + machine),
            home(machine).resolve("ottla-data/main/broker-" + machine));
        launch(network, machine);
      }
      String asked = follower("http://" + network.address(1) + ":8080");
      Map<String, String> environment =
          Map.of("LC_ALL", "C", "CURL_HOME", directory.toString(), "OTTLA_URL", asked);
      try (ShellSession shell = new ShellSession(directory, environment)) {
        awaitSuccess(shell, "./ottla status");
        for (String document : ShownCommand.TOUR) {
          for (ShownCommand shown : ShownCommand.in(SecuredServer.ROOT.resolve(document))) {
            shell.follow(shown, shown.command().replace("localhost:8080", asked));
          }
        }
      }
    }
  }

  /** Returns the URL of a node that does not lead. */
  private static String follower(String any) {
    try (OttlaAdmin admin = new OttlaAdmin(any)) {
      return Awaitility.await()
          .atMost(LONG)
          .ignoreExceptions()
          .until(() -> follower(admin.listNodes()), Optional::isPresent)
          .orElseThrow();
    }
  }

  /** Returns none before the first election, which any node may win. */
  private static Optional<String> follower(List<NodeDescription> nodes) {
    return nodes.stream()
        .filter(node -> !node.leading() && node.state().equals("up"))
        .map(NodeDescription::url)
        .findFirst()
        .filter(_ -> nodes.stream().anyMatch(NodeDescription::leading));
  }

  private static void awaitSuccess(ShellSession shell, String command) {
    Awaitility.await()
        .atMost(LONG)
        .untilAsserted(() -> assertThat(shell.run(command).exitCode()).isZero());
  }

  @Test
  void threeBareMachinesBecomeASecuredDeploymentAndALostOneIsReplaced() throws Exception {
    OtherMachine.assumePossible();
    assumeThat(MachineNetwork.isPossible()).as("ip, nft or tc is missing").isTrue();
    for (String name : LINKS) {
      Files.createSymbolicLink(
          directory.resolve(name), SecuredServer.ROOT.resolve(name).normalize());
    }
    try (MachineNetwork network = MachineNetwork.create(MACHINES);
        ShellSession shell = new ShellSession(directory, Map.of("LC_ALL", "C"))) {
      List<String> blocks = blocks(network);
      String token = SecuredServer.run(shell, block(blocks, "ottla certs"));
      SecuredServer.run(shell, block(blocks, "mkdir"));
      for (int machine = 1; machine <= MACHINES; machine++) {
        String own = "peer: " + network.address(machine) + ":";
        Files.writeString(
            home(machine).resolve("ottla.yaml"),
            block(blocks, "peer_tls:").replace("peer: " + network.address(1) + ":", own));
        launch(network, machine);
      }
      String[] commands =
          block(blocks, "OTTLA_URL=").replace("ottla_…", token).split("(?=ottla node list)", -1);
      SecuredServer.run(shell, commands[0]);
      awaitSuccess(shell, "./ottla status");

      SecuredServer.run(shell, commands[1]);

      assertThat(shell.run("./ottla node list").printed().strip().lines())
          .hasSize(1 + MACHINES)
          .filteredOn(line -> line.contains(" yes "))
          .hasSize(1);
      SecuredServer.run(shell, "./ottla produce orders examples/earthquakes.ndjson");
      SecuredServer.run(shell, "./ottla token create shop --grant consume:orders");

      servers.get(1).destroyForcibly().waitFor();
      SecuredServer.run(shell, "rm -rf machine-2/ottla-data");
      launch(network, 2);
      awaitSuccess(shell, block(blocks, "node replace").strip());
      awaitSuccess(shell, "! ./ottla node list | grep unreachable");
      awaitSuccess(shell, "cmp machine-1/ottla-tokens.json machine-2/ottla-tokens.json");
      awaitSuccess(
          shell,
          "curl -f --cacert ottla-certs/ca.pem https://%s:8443/health/ready?scope=node"
              .formatted(network.address(2)));
      servers.get(0).destroyForcibly().waitFor();

      awaitSuccess(
          shell,
          "./ottla consume orders -o beginning --until end | sort | cmp - <(sort"
              + " examples/earthquakes.ndjson)");
    }
  }
}
