package io.ottla.system.runbook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.BucketDirectories;
import io.ottla.driver.DirectoryTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Follows the manual's procedures with real processes and commands, under load, and with a survivor
 * that lacks acknowledged events.
 *
 * <p>Each test ends with a healthy deployment. A procedure that keeps a majority must lose nothing.
 * Any other must report a loss that covers the real one, and then store or reject each request that
 * is sent again. A failed test keeps its directory, which has the servers' logs.
 */
@Tag("soak")
class RunbookIT {
  private static final Pattern TIME = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z");
  private static final Pattern METADATA_GROUP = Pattern.compile("group 0\\b");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @AutoClose private Machines machines;
  @AutoClose private Load load;

  /** Starts the cluster {@code main} on the configured machines, with a partition per broker. */
  private void startUnderLoad(int brokers) throws IOException, InterruptedException {
    machines.start(brokers);
    load = Load.start(machines, brokers);
  }

  /** Kills a node, and waits until events are acknowledged that it does not have. */
  private void leaveBehind(Machine machine) {
    machine.kill();
    load.awaitProgress();
  }

  private void assertHealthyWithoutLoss() throws Exception {
    machines.awaitHealthy();
    load.awaitProgress();
    load.assertNothingLost();
  }

  @Test
  @Procedure("machines.md: Replace a lost machine")
  void replacesALostMachine() throws Exception {
    machines = Machines.create(directory, 3);
    startUnderLoad(3);
    leaveBehind(machines.get(3));
    machines.get(2).lose();
    machines.get(3).start();

    machines.get(2).start();
    awaitReplacement(2);

    assertHealthyWithoutLoss();
  }

  private void awaitReplacement(int node) {
    String peer = machines.get(node).settings().required("peer").asString();
    awaitOttla("ottla node replace %d --peer %s --yes".formatted(node, peer));
  }

  private void awaitController() {
    awaitOttla("ottla token list");
  }

  /**
   * Repeats a command that is rejected until nodes have found each other or elected a controller.
   */
  private String awaitOttla(String command) {
    return await()
        .until(() -> machines.tryOttla(command), result -> result.exitCode() == 0)
        .output();
  }

  @Test
  @Procedure("production.md: Planned restarts")
  void restartsOneNodeAtATime() throws Exception {
    machines = Machines.create(directory, 3);
    startUnderLoad(3);
    leaveBehind(machines.get(3));
    machines.get(3).start();

    for (Machine machine : machines.all()) {
      machines.all().forEach(Machine::awaitReady);
      await().until(() -> !machines.ottla("ottla node list").contains("unreachable"));
      machine.stop();
      load.awaitProgress();
      machine.start();
    }

    assertHealthyWithoutLoss();
  }

  @Test
  @Procedure("production.md: Replace a disk")
  void replacesADisk() throws Exception {
    machines = Machines.create(directory, 1);
    Machine server = machines.get(1);
    server.settings().putArray("data_dir").add("disk-1").add("disk-2").add("disk-3");
    startUnderLoad(3);
    machines.ottla("ottla broker stop main 3 --mode crash");
    load.awaitProgress();
    Path disk = server.directory().resolve("disk-2");
    assertThat(disk.resolve("main/broker-2")).isDirectory();

    server.stop();
    DirectoryTrees.delete(disk);
    Files.createDirectory(disk);
    server.start();

    assertHealthyWithoutLoss();
  }

  @Test
  @Procedure("machines.md: Move a node")
  void movesANodeToAnotherAddress() throws Exception {
    machines = Machines.create(directory, 3);
    startUnderLoad(3);
    leaveBehind(machines.get(3));

    Machine original = machines.get(2);
    original.stop();
    machines.get(3).start();
    Machine moved = machines.addNode();
    DirectoryTrees.copy(original.dataDirectory(), moved.dataDirectory());
    moved.start();

    assertHealthyWithoutLoss();
  }

  @Test
  @Procedure({"machines.md: Add a node", "machines.md: Remove a node"})
  void addsANodeAndRemovesAnother() throws Exception {
    machines = Machines.create(directory, 3);
    startUnderLoad(3);
    machines.addNode().start();
    machines.awaitHealthy();
    leaveBehind(machines.get(3));

    awaitOttla("ottla node drain 2");
    machines.get(3).start();
    machines.get(3).awaitReady();
    await().until(() -> machines.ottla("ottla node list").contains("drained"));
    awaitOttla("ottla node remove 2");
    machines.get(2).stop();

    assertHealthyWithoutLoss();
  }

  private static JsonNode describeNodes(Machine asked) throws IOException, InterruptedException {
    return asked.api().get("/node").expect(200).required("nodes");
  }

  private static String stateOf(int node, Machine asked) throws IOException, InterruptedException {
    return describeNodes(asked).required(node - 1).required("state").asString();
  }

  @Test
  @Procedure("production.md: Renew peer certificates")
  void renewsPeerCertificatesAndReplacesTheirCa() throws Exception {
    machines = Machines.create(directory, 3);
    issueCertificates("peers", " --create-ca");
    for (Machine machine : machines.all()) {
      machine.settings().put("peer_tls", "peers");
      Files.createDirectory(machine.directory().resolve("peers"));
    }
    installAuthorities("peers");
    installCertificates("peers");
    startUnderLoad(3);
    leaveBehind(machines.get(3));

    issueCertificates("peers", "");
    installCertificates("peers");
    issueCertificates("new-peers", " --create-ca");
    installAuthorities("peers", "new-peers");
    machines.get(3).start();
    machines.get(3).awaitLive();
    installCertificates("new-peers");
    installAuthorities("new-peers");

    machines.awaitHealthy();
    machines.get(1).stop(); // Afterwards, it connects only to nodes that use the new files.
    machines.get(1).start();
    assertHealthyWithoutLoss();
  }

  private void issueCertificates(String source, String options) throws Exception {
    for (int node = 1; node <= 3; node++) {
      machines.ottla(
          "ottla certs node-%d --host 127.0.0.1 --dir %s%s".formatted(node, source, options));
    }
  }

  private void installCertificates(String source) throws IOException {
    for (int node = 1; node <= 3; node++) {
      Path issued = directory.resolve(source);
      installPeerFiles(
          machines.get(node),
          Map.of(
              "node.pem", Files.readString(issued.resolve("node-%d.pem".formatted(node))),
              "node-key.pem", Files.readString(issued.resolve("node-%d-key.pem".formatted(node)))));
    }
  }

  private void installAuthorities(String... sources) throws IOException {
    StringBuilder authorities = new StringBuilder();
    for (String source : sources) {
      authorities.append(Files.readString(directory.resolve(source).resolve("ca.pem")));
    }
    for (Machine machine : machines.all()) {
      installPeerFiles(machine, Map.of("ca.pem", authorities.toString()));
    }
  }

  /** Replaces each file atomically, and waits until a running server has loaded the set. */
  private static void installPeerFiles(Machine machine, Map<String, String> files)
      throws IOException {
    long loads = machine.countLogLines("loaded certificates");
    Path peers = machine.directory().resolve("peers");
    for (var file : files.entrySet()) {
      Path copy = Files.writeString(peers.resolve("copy"), file.getValue());
      Files.move(copy, peers.resolve(file.getKey()), StandardCopyOption.ATOMIC_MOVE);
    }
    await()
        .until(() -> !machine.isRunning() || machine.countLogLines("loaded certificates") > loads);
  }

  /** The cell keeps its majority. Node 4 lacks events, and both survivors lack a revocation. */
  @Test
  @Procedure("recovery.md: Recover the controller quorum")
  void recoversTheControllerQuorum() throws Exception {
    startFourNodesWithoutABrokerOnNode3();
    leaveBehind(machines.get(4));
    awaitController();
    machines.ottla("ottla token create leaked --role admin");
    Path tokenFile = machines.get(1).directory().resolve(Machines.TOKEN_FILE);
    await().until(() -> Files.readString(tokenFile).contains("leaked"));
    machines.get(1).kill();
    awaitController();
    assertThat(machines.tryOttla("ottla token revoke leaked --yes").output())
        .contains("nodes [1, 4] have not stored the change");
    machines.get(2).lose();
    machines.get(3).lose();

    machines.get(1).start();
    machines.get(4).start();
    load.awaitProgress();
    assertThat(awaitOttla("ottla node recover-quorum"))
        .contains("the loss is unknown", "a revoked token may be valid again", "--lost 2,3")
        .doesNotContain("stays unavailable");
    assertThat(describeNodes(machines.get(1)).findValuesAsString("controller"))
        .containsOnly("false");
    awaitOttla("ottla node recover-quorum --lost 2,3 --execute --yes");
    assertThat(awaitOttla("ottla token list")).contains("leaked");
    machines.get(2).start();
    machines.get(3).start();
    awaitReplacement(2);
    awaitReplacement(3);

    assertHealthyWithoutLoss();
    load.assertResentRequestsAreStored();
  }

  /** Nodes 1 to 3 are the voters. A new cluster avoids a node that is down. */
  private void startFourNodesWithoutABrokerOnNode3() throws Exception {
    machines = Machines.create(directory, 4);
    machines.startAll();
    machines.get(3).stop();
    for (Machine machine : machines.running()) {
      await().until(() -> stateOf(3, machine).equals("unreachable"));
    }
    awaitController();
    machines.createCluster(3);
    machines.get(3).start();
    machines.awaitHealthy();
    assertThat(describeNodes(machines.get(3)).required(2).required("brokers")).isEmpty();
    load = Load.start(machines, 3);
  }

  @Test
  @Procedure({"recovery.md: Recover a cell", "recovery.md: Recover the controller quorum"})
  void recoversTheLastOfThreeNodes() throws Exception {
    machines = Machines.create(directory, 3);
    startUnderLoad(3);
    Machine survivor = machines.get(3);
    leaveBehind(survivor);
    machines.get(1).lose();
    machines.get(2).lose();
    survivor.start();
    survivor.awaitLive();

    String create = "ottla token create recovery --role admin --token-file " + Machines.TOKEN_FILE;
    String token = Machines.tokenIn(machines.ottlaOn(survivor, create));
    String report =
        await()
            .until(
                () -> machines.tryOttlaOn(survivor, token, "ottla node recover-cells").output(),
                output -> output.contains("group 3 continues from broker 3"));
    machines.get(1).start();
    machines.get(2).start();
    String recoverQuorum = "ottla node recover-quorum --lost 1,2 --execute --yes";
    await().until(() -> machines.tryOttlaOn(survivor, token, recoverQuorum).exitCode() == 0);
    awaitOttla("ottla node recover-cells --execute --yes");

    assertHealthyWithReportedLoss(report);
    load.assertResentRequestsAreStored();
  }

  /** The lost cell has the metadata group, and its survivor's node also has a healthy broker. */
  @Test
  @Procedure("recovery.md: Recover a cell")
  void recoversOneCellWhileTheOtherKeepsServing() throws Exception {
    machines = Machines.create(directory, 5);
    startUnderLoad(6);
    List<Integer> hosts = nodesOfBrokers();
    List<Integer> lost =
        hosts.subList(0, 3).stream().filter(node -> !hosts.subList(3, 6).contains(node)).toList();
    Machine survivor =
        machines.get(hosts.stream().filter(node -> !lost.contains(node)).findFirst().orElseThrow());
    List<Integer> healthyPartitions = List.of(3, 4, 5);
    leaveBehind(survivor);
    for (int node : lost) {
      machines.get(node).lose();
    }
    survivor.start();
    load.awaitProgress(healthyPartitions);

    String report =
        await()
            .until(
                () -> machines.tryOttla("ottla node recover-cells").output(),
                output -> output.contains("group 3 continues") && !output.contains("obstacle"));
    String confirmation = " --lost %d,%d --execute --yes".formatted(lost.get(0), lost.get(1));
    if (lost.getLast() <= 3) {
      awaitOttla("ottla node recover-quorum" + confirmation);
    }
    awaitOttla("ottla node recover-cells" + confirmation);
    load.awaitProgress();
    for (int node : lost) {
      machines.get(node).start();
      awaitReplacement(node);
    }

    assertThat(report).doesNotContain("brokers 4,5,6");
    assertThat(assertHealthyWithReportedLoss(report))
        .noneMatch(event -> healthyPartitions.contains(event.partition()));
    load.assertResentRequestsAreStored();
  }

  private List<Integer> nodesOfBrokers() throws IOException, InterruptedException {
    List<Integer> ports = machines.all().stream().map(machine -> machine.url().getPort()).toList();
    JsonNode brokers = machines.api().get("/cluster/main").expect(200).required("brokers");
    return brokers.findValues("port").stream()
        .map(port -> ports.indexOf(port.asInt()) + 1)
        .toList();
  }

  @Test
  @Procedure("recovery.md: Recover a single server")
  void recoversASingleServerFromOneDisk() throws Exception {
    machines = Machines.create(directory, 1);
    Machine server = machines.get(1);
    server.settings().putArray("data_dir").add("disk-1").add("disk-2").add("disk-3");
    startUnderLoad(3);
    machines.ottla("ottla broker stop main 3 --mode crash");
    load.awaitProgress();
    server.stop();
    for (String disk : List.of("disk-1", "disk-2")) {
      DirectoryTrees.delete(server.directory().resolve(disk));
      Files.createDirectory(server.directory().resolve(disk));
    }

    String command =
        "ottla recover --data-dir disk-1 --data-dir disk-2 --data-dir disk-3 --cluster main";
    String report = machines.ottlaOn(server, command);
    machines.ottlaOn(server, command + " --execute --yes");
    server.start();

    assertHealthyWithReportedLoss(report);
    load.assertResentRequestsAreStored();
  }

  /**
   * Asserts that an unclean recovery has lost events, but none that was acknowledged before the
   * survivor's last entries in the data groups. Returns them.
   */
  private Set<Load.Event> assertHealthyWithReportedLoss(String report) throws Exception {
    machines.awaitHealthy();
    load.awaitProgress();
    assertThat(report).containsPattern("DATA LOSS: .*unknown");
    Instant lastEntry =
        report
            .lines()
            .filter(line -> TIME.matcher(line).find() && !METADATA_GROUP.matcher(line).find())
            .map(RunbookIT::firstTimeIn)
            .min(Instant::compareTo)
            .orElseThrow();
    Map<Load.Event, Instant> lost = load.findLost(Load.TOPIC);
    assertThat(lost.values()).isNotEmpty().allMatch(ackTime -> !ackTime.isBefore(lastEntry));
    return lost.keySet();
  }

  /** The survivor is the bucket, which lags because its volume was missing. */
  @Test
  @Procedure("backup.md: Restore a cluster")
  void restoresAClusterAfterTheLossOfAllDisks() throws Exception {
    Path bucket = directory.resolve("bucket");
    BucketDirectories.initialize(bucket);
    machines = Machines.create(directory, 3);
    machines.all().forEach(machine -> machine.settings().put("bucket", bucket.toString()));
    startUnderLoad(3);
    Set<Load.Event> backedUp = load.acknowledged().keySet();
    machines.ottla("ottla backup now");
    Files.delete(bucket.resolve(".ottla-bucket"));
    load.awaitProgress();
    for (Machine machine : machines.all()) {
      machine.lose();
    }
    BucketDirectories.initialize(bucket);

    machines.startAll();
    String report = machines.ottla("ottla restore --take-over");

    machines.awaitHealthy();
    load.awaitProgress();
    Instant restorePoint = firstTimeIn(report);
    assertThat(load.findLost(Load.TOPIC))
        .isNotEmpty()
        .allSatisfy((event, ackTime) -> {
          assertThat(backedUp).doesNotContain(event);
          assertThat(ackTime).isAfterOrEqualTo(restorePoint);
        });
    load.assertResentRequestsAreStored();
    machines.ottla("ottla backup now");
    machines.ottla("ottla backup status");
  }

  private static Instant firstTimeIn(String output) {
    return Instant.parse(TIME.matcher(output).results().findFirst().orElseThrow().group());
  }
}
