package io.ottla.system.runbook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.system.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * The machines of a deployment, set up as in {@code docs/operations/machines.md}, and the
 * operator's shell. Only {@link #running} is thread-safe.
 */
final class Machines implements AutoCloseable {
  static final String TOKEN_FILE = "ottla-tokens.json";

  private static final Pattern TOKEN = Pattern.compile("ottla_[\\w-]{20,}");

  private final Path directory;
  private final String token;
  private final List<Machine> machines = new CopyOnWriteArrayList<>();

  private Machines(Path directory, String token) {
    this.directory = directory;
    this.token = token;
  }

  /** Configures one server, or the initial nodes of a deployment. Starts nothing. */
  static Machines create(Path directory, int count) throws IOException, InterruptedException {
    String command = "ottla token create me --role admin --token-file " + TOKEN_FILE;
    String output = succeeded(command, run(directory, Map.of(), command));
    var created = new Machines(directory, tokenIn(output));
    List<String> peers = new ArrayList<>();
    for (int port : FreePorts.find(count)) {
      peers.add("127.0.0.1:" + port); // Node ids are assigned in this order.
    }
    for (String peer : peers) {
      Machine machine = created.add();
      if (count > 1) {
        peers.forEach(machine.settings().put("peer", peer).putArray("join")::add);
      }
    }
    return created;
  }

  /** Returns the secret in the output of {@code ottla token create}. */
  static String tokenIn(String output) {
    return TOKEN.matcher(output).results().findFirst().orElseThrow().group();
  }

  /** Configures another machine as a single server, with the token file of the setup. */
  Machine add() throws IOException {
    Machine machine = Machine.create(directory.resolve("machine-" + (machines.size() + 1)), token);
    Files.copy(directory.resolve(TOKEN_FILE), machine.directory().resolve(TOKEN_FILE));
    machines.add(machine);
    return machine;
  }

  /** Configures another machine as a node that has a new address, and joins the running nodes. */
  Machine addNode() throws IOException {
    Machine machine = add();
    String peer = "127.0.0.1:" + FreePorts.find(1).getFirst();
    var join = machine.settings().put("peer", peer).putArray("join");
    running().forEach(node -> join.add(node.settings().required("peer")));
    return machine;
  }

  /** Returns a machine by its number, from 1. That of an initial node is its node id. */
  Machine get(int number) {
    return machines.get(number - 1);
  }

  List<Machine> all() {
    return List.copyOf(machines);
  }

  List<Machine> running() {
    return machines.stream().filter(Machine::isRunning).toList();
  }

  /** Returns a client of the first running machine. */
  Api api() {
    return running().getFirst().api();
  }

  /** Starts all machines, and creates the cluster {@code main}. */
  void start(int brokers) throws IOException, InterruptedException {
    startAll();
    createCluster(brokers);
  }

  /** Starts all machines together, and waits until they are ready. */
  void startAll() throws IOException {
    for (Machine machine : machines) {
      machine.start();
    }
    machines.forEach(Machine::awaitReady);
  }

  /** Creates the cluster {@code main}, and waits until its brokers are in sync. */
  void createCluster(int brokers) throws IOException, InterruptedException {
    api()
        .post("/cluster", Api.object().put("name", "main").put("num_brokers", brokers))
        .expect(201);
    running().forEach(Machine::awaitReady);
  }

  /** Runs a command of the manual against the running machines, and returns its output. */
  String ottla(String command) throws IOException, InterruptedException {
    return succeeded(command, tryOttla(command));
  }

  /** Like {@link #ottla}, for a command that may fail. */
  TestServer.ProcessResult tryOttla(String command) throws IOException, InterruptedException {
    return run(directory, environment(running()), command);
  }

  /** Like {@link #ottla}, but in a machine's directory, and against only its server. */
  String ottlaOn(Machine machine, String command) throws IOException, InterruptedException {
    return succeeded(command, run(machine.directory(), environment(List.of(machine)), command));
  }

  /** Like {@link #tryOttla}, but against only one server, and with another token. */
  TestServer.ProcessResult tryOttlaOn(Machine machine, String otherToken, String command)
      throws IOException, InterruptedException {
    var environment = Map.of("OTTLA_URL", machine.url().toString(), "OTTLA_TOKEN", otherToken);
    return run(machine.directory(), environment, command);
  }

  private Map<String, String> environment(List<Machine> servers) {
    String urls =
        servers.stream().map(machine -> machine.url().toString()).collect(Collectors.joining(","));
    return Map.of("OTTLA_URL", urls, "OTTLA_TOKEN", token);
  }

  private static TestServer.ProcessResult run(
      Path directory, Map<String, String> environment, String command)
      throws IOException, InterruptedException {
    List<String> words = List.of(command.split(" ", -1));
    assertThat(words).startsWith("ottla");
    var shell = new TestServer(directory);
    TestServer.ProcessResult result =
        words.get(1).equals("recover")
            ? shell.recover(words.stream().skip(2).toArray(String[]::new))
            : shell.cli(environment, words.subList(1, words.size()));
    System.out.println("$ " + command + "\n" + result.output());
    return result;
  }

  private static String succeeded(String command, TestServer.ProcessResult result) {
    assertThat(result.exitCode()).as("%s:%n%s", command, result.output()).isZero();
    return result.output();
  }

  /**
   * Waits until every running server is ready, the deployment lists no other node, and all replicas
   * of {@code main} are equal.
   */
  void awaitHealthy() {
    running().forEach(Machine::awaitReady);
    await()
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> {
          if (running().size() > 1) {
            JsonNode nodes = api().get("/node").expect(200);
            assertThat(nodes.required("moves")).as("%s", nodes).isEmpty();
            assertThat(nodes.required("nodes"))
                .hasSameSizeAs(running())
                .allMatch(node -> node.required("state").asString().equals("up"))
                .anyMatch(node -> node.required("controller").asBoolean());
          }
          JsonNode check = api().get("/cluster/main/check").expect(200);
          assertThat(List.of(check.required("equal"), check.required("complete")))
              .as("%s", check)
              .allMatch(JsonNode::asBoolean);
        });
  }

  @Override
  public void close() {
    machines.forEach(Machine::close);
  }
}
