package io.ottla.cli.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ottla.cli.documents.DocumentedCommand;
import io.ottla.cli.documents.ShellSession;
import io.ottla.client.ServerAddress;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transport;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.MachineNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the instructions in {@code docs/operations/machines.md} on three fresh machines, each
 * simulated by a network namespace.
 */
class MachinesIT {
  private static final int MACHINES = 3;

  /** Repository paths that the documented commands use, symlinked into the working directory. */
  private static final List<String> LINKS = List.of("ottla", "examples");

  private final List<Process> servers = new ArrayList<>();

  @TempDir private Path directory;

  @AfterEach
  void stopServers() throws IOException, InterruptedException {
    for (Process server : servers) {
      server.destroyForcibly().waitFor();
    }
    for (String name : LINKS) {
      Files.deleteIfExists(directory.resolve(name));
    }
  }

  /**
   * Returns the code blocks of the guide in order, with the example addresses replaced by those of
   * the test network.
   */
  private static List<String> readCodeBlocks(MachineNetwork network) throws IOException {
    String firstAddress = network.address(1);
    String page =
        Files.readString(SecuredServer.ROOT.resolve("docs/operations/machines.md"))
            .replace("10.0.0.", firstAddress.substring(0, firstAddress.length() - 1));
    String[] parts = page.split("```[a-z]*\n", -1);
    List<String> blocks = new ArrayList<>();
    for (int i = 1; i < parts.length; i += 2) {
      blocks.add(parts[i]);
    }
    return blocks;
  }

  private static String findBlock(List<String> blocks, String text) {
    return assertThat(blocks).filteredOn(block -> block.contains(text)).singleElement().actual();
  }

  private Path workDir(int machine) {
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
                workDir(machine),
                workDir(machine).resolve("server.log"))
            .launch();
    servers.add(server);
    return server;
  }

  /** Runs the README and HTTP guide examples against a node that has to forward requests. */
  @Test
  void tutorialWorksOnNonControllerNode() throws Exception {
    RemoteMachine.assumeSupported();
    assumeThat(MachineNetwork.isSupported()).as("ip, nft or tc is missing").isTrue();
    for (String name : LINKS) {
      Files.createSymbolicLink(
          directory.resolve(name), SecuredServer.ROOT.resolve(name).normalize());
    }
    Files.writeString(directory.resolve(".curlrc"), "silent\nshow-error\n");
    Path clusterDir = Files.createDirectories(directory.resolve("ottla-data/main"));
    try (MachineNetwork network = MachineNetwork.create(MACHINES)) {
      List<String> peers = new ArrayList<>();
      for (int machine = 1; machine <= MACHINES; machine++) {
        peers.add(network.address(machine) + ":9091");
      }
      for (int machine = 1; machine <= MACHINES; machine++) {
        Files.writeString(
            Files.createDirectory(workDir(machine)).resolve("ottla.yaml"),
            "host: %s\ninsecure: true\npeer: %s\njoin: %s\n"
                .formatted(network.address(machine), peers.get(machine - 1), peers));
        // Some commands inspect the server's data files.
        Files.createSymbolicLink(
            clusterDir.resolve("broker-" + machine),
            workDir(machine).resolve("ottla-data/main/broker-" + machine));
        launch(network, machine);
      }
      String followerUrl = awaitFollowerUrl("http://" + network.address(1) + ":8080");
      Map<String, String> environment =
          Map.of("LC_ALL", "C", "CURL_HOME", directory.toString(), "OTTLA_URL", followerUrl);
      try (ShellSession shell = new ShellSession(directory, environment)) {
        awaitSuccess(shell, "./ottla status");
        for (String document : DocumentedCommand.TUTORIAL) {
          for (DocumentedCommand documented :
              DocumentedCommand.parse(SecuredServer.ROOT.resolve(document))) {
            shell.runAndVerify(
                documented, documented.command().replace("localhost:8080", followerUrl));
          }
        }
      }
    }
  }

  /** Waits for a controller election and returns the URL of a node that is not the controller. */
  private static String awaitFollowerUrl(String bootstrapUrl) {
    try (Transport transport = new Transport(ServerAddress.of(bootstrapUrl))) {
      return Awaitility.await()
          .ignoreExceptions()
          .until(
              () ->
                  findFollowerUrl(transport.call(Request.get("node"), Fields::of).objects("nodes")),
              Optional::isPresent)
          .orElseThrow();
    }
  }

  /**
   * Returns the URL of a live non-controller node, or empty before the first election, which any
   * node may win.
   */
  private static Optional<String> findFollowerUrl(List<Fields> nodes) {
    return nodes.stream()
        .filter(node -> !node.flag("controller") && node.text("state").equals("up"))
        .map(node -> node.text("url"))
        .findFirst()
        .filter(_ -> nodes.stream().anyMatch(node -> node.flag("controller")));
  }

  private static void awaitSuccess(ShellSession shell, String command) {
    Awaitility.await().untilAsserted(() -> assertThat(shell.run(command).exitCode()).isZero());
  }

  @Test
  void setsUpSecureThreeNodeDeploymentAndReplacesLostNode() throws Exception {
    RemoteMachine.assumeSupported();
    assumeThat(MachineNetwork.isSupported()).as("ip, nft or tc is missing").isTrue();
    for (String name : LINKS) {
      Files.createSymbolicLink(
          directory.resolve(name), SecuredServer.ROOT.resolve(name).normalize());
    }
    try (MachineNetwork network = MachineNetwork.create(MACHINES);
        ShellSession shell = new ShellSession(directory, Map.of("LC_ALL", "C"))) {
      List<String> blocks = readCodeBlocks(network);
      String token = SecuredServer.run(shell, findBlock(blocks, "ottla certs"));
      SecuredServer.run(shell, findBlock(blocks, "mkdir"));
      for (int machine = 1; machine <= MACHINES; machine++) {
        String peerSetting = "peer: " + network.address(machine) + ":";
        Files.writeString(
            workDir(machine).resolve("ottla.yaml"),
            findBlock(blocks, "peer_tls:")
                .replace("peer: " + network.address(1) + ":", peerSetting));
        launch(network, machine);
      }
      String[] commands =
          findBlock(blocks, "OTTLA_URL=")
              .replace("ottla_…", token)
              .split("(?=ottla node list)", -1);
      SecuredServer.run(shell, commands[0]);
      awaitSuccess(shell, "./ottla status");

      SecuredServer.run(shell, commands[1]);

      assertThat(shell.run("./ottla node list").output().strip().lines())
          .hasSize(1 + MACHINES)
          .filteredOn(line -> line.contains(" yes "))
          .hasSize(1);
      SecuredServer.run(shell, "./ottla produce orders examples/earthquakes.ndjson");
      SecuredServer.run(shell, "./ottla token create shop --grant consume:orders");

      servers.get(1).destroyForcibly().waitFor();
      SecuredServer.run(shell, "rm -rf machine-2/ottla-data");
      launch(network, 2);
      awaitSuccess(shell, findBlock(blocks, "node replace").strip() + " --yes");
      awaitSuccess(shell, "! ./ottla node list | grep unreachable");
      awaitSuccess(shell, "cmp machine-1/ottla-tokens.json machine-2/ottla-tokens.json");
      awaitSuccess(
          shell,
          "curl -f --cacert ottla-certs/ca.pem https://%s:8443/health/ready?scope=node"
              .formatted(network.address(2)));
      servers.get(0).destroyForcibly().waitFor();

      awaitSuccess(
          shell,
          "./ottla consume orders -o earliest --until latest | sort | cmp - <(sort"
              + " examples/earthquakes.ndjson)");
    }
  }
}
