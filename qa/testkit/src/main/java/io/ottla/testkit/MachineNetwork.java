package io.ottla.testkit;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Simulates machines as Linux network namespaces joined by a bridge, for network fault injection.
 * The current process can reach every machine regardless of partitions between them. Requires root.
 * Not thread-safe.
 */
public final class MachineNetwork implements AutoCloseable {
  private static final List<String> PROGRAMS = List.of("ip", "nft", "tc");
  private static final int MAX_NETWORKS_PER_PROCESS = 4;
  private static final AtomicInteger CREATED_COUNT = new AtomicInteger();
  private static final Pattern BRIDGE = Pattern.compile("^\\d+: (ottla\\d+): ");
  private static final Pattern DROPPED = Pattern.compile("counter packets (\\d+)");

  private final int count;
  private final String name;
  private final String addressPrefix;

  private MachineNetwork(int count, int number) {
    this.count = count;
    this.name = "ottla" + number;
    this.addressPrefix = "10.%d.%d.".formatted(64 + number / 256, number % 256);
  }

  /** Returns whether this process runs as root and the required programs are installed. */
  public static boolean isSupported() {
    return "root".equals(System.getProperty("user.name"))
        && PROGRAMS.stream().allMatch(MachineNetwork::isInstalled);
  }

  private static boolean isInstalled(String program) {
    for (String directory : System.getenv("PATH").split(File.pathSeparator, -1)) {
      if (Files.isExecutable(Path.of(directory, program))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Creates a network of machines, numbered from 1. First removes any networks left by killed
   * processes, and kills the processes running in them.
   */
  public static MachineNetwork create(int count) throws IOException, InterruptedException {
    removeAbandoned();
    // The pid separates concurrent runs. The counter separates successive networks of this process,
    // because the kernel removes veth pairs slightly later than their namespaces.
    int number = CREATED_COUNT.getAndIncrement() % MAX_NETWORKS_PER_PROCESS;
    MachineNetwork network =
        new MachineNetwork(
            count,
            (int) (ProcessHandle.current().pid() % 8_192) * MAX_NETWORKS_PER_PROCESS + number);
    Runtime.getRuntime().addShutdownHook(new Thread(network::remove));
    network.setUp();
    return network;
  }

  /**
   * Removes the networks whose owner process has exited. Skips bridges without an owner tag,
   * because their owner may be about to set it. Deletes the bridge last, so that another process
   * can finish an interrupted cleanup.
   */
  private static void removeAbandoned() throws IOException, InterruptedException {
    for (String link : run("ip -o link show type bridge").lines().toList()) {
      Matcher bridge = BRIDGE.matcher(link);
      Optional<NetworkOwner> owner = NetworkOwner.parse(link);
      if (bridge.find() && owner.isPresent() && !owner.get().isAlive()) {
        String name = bridge.group(1);
        for (String line : run("ip netns list").lines().toList()) {
          String namespace = line.split(" ", 2)[0];
          if (namespace.startsWith(name + "-")) {
            removeNamespace(namespace);
            runQuietly("ip link del " + namespace);
          }
        }
        runQuietly("ip link del " + name);
      }
    }
  }

  /** Also kills its processes, such as a server that has outlived the script that started it. */
  private static void removeNamespace(String namespace) {
    for (String pid : runQuietly("ip netns pids " + namespace).lines().toList()) {
      ProcessHandle.of(Long.parseLong(pid.strip())).ifPresent(ProcessHandle::destroyForcibly);
    }
    runQuietly("ip netns del " + namespace);
  }

  private void setUp() throws IOException, InterruptedException {
    run("ip link add %s type bridge".formatted(name));
    run("ip link set %s alias %s".formatted(name, NetworkOwner.current().tag()));
    run("ip link set %s up".formatted(name));
    run("ip addr add %s/24 dev %s".formatted(hostAddress(), name));
    for (int machine = 1; machine <= count; machine++) {
      String namespace = namespace(machine);
      run("ip netns add " + namespace);
      run("ip link add %s type veth peer name eth0 netns %s".formatted(namespace, namespace));
      run("ip link set %s master %s up".formatted(namespace, name));
      run("ip -n %s link set lo up".formatted(namespace));
      run("ip -n %s addr add %s/24 dev eth0".formatted(namespace, address(machine)));
      run("ip -n %s link set eth0 up".formatted(namespace));
      runOn(machine, "nft add table inet cut");
      runOn(machine, "nft add chain inet cut in { type filter hook input priority 0 ; }");
    }
  }

  /** Returns the name of a machine's network namespace. */
  public String namespace(int machine) {
    return name + "-" + machine;
  }

  /** Returns a machine's IP address. */
  public String address(int machine) {
    return addressPrefix + machine;
  }

  /** Returns the IP address at which the machines reach the current process. */
  public String hostAddress() {
    return addressPrefix + 254;
  }

  /** Returns the command prefix that runs a program on the machine. */
  public List<String> launcher(int machine) {
    return List.of("ip", "netns", "exec", namespace(machine));
  }

  /**
   * Silently drops all packets from {@code source} to {@code machine}, creating a one-way
   * partition.
   */
  public void blockInbound(int machine, int source) throws IOException, InterruptedException {
    runOn(machine, "nft add rule inet cut in ip saddr " + address(source) + " counter drop");
  }

  /**
   * Silently drops the packets from {@code source} to one TCP port of {@code machine}, as a
   * firewall does. The connections that {@code machine} opens to {@code source} keep working.
   */
  public void blockConnections(int machine, int source, int port)
      throws IOException, InterruptedException {
    runOn(
        machine,
        "nft add rule inet cut in ip saddr %s tcp dport %d counter drop"
            .formatted(address(source), port));
  }

  /** Silently drops all packets between a machine and the other machines, in both directions. */
  public void isolate(int machine) throws IOException, InterruptedException {
    for (int other = 1; other <= count; other++) {
      if (other != machine) {
        blockInbound(machine, other);
        blockInbound(other, machine);
      }
    }
  }

  /** Randomly drops a percentage of the packets that a machine receives from the other machines. */
  public void injectPacketLoss(int machine, int percent) throws IOException, InterruptedException {
    for (int other = 1; other <= count; other++) {
      if (other != machine) {
        runOn(
            machine,
            "nft add rule inet cut in ip saddr %s numgen random mod 100 < %d counter drop"
                .formatted(address(other), percent));
      }
    }
  }

  /** Limits a machine's total inbound bandwidth, including traffic from the host. */
  public void limitBandwidth(int machine, int kilobitsPerSecond)
      throws IOException, InterruptedException {
    run(
        "tc qdisc add dev %s root tbf rate %dkbit burst 32kb latency 400ms"
            .formatted(namespace(machine), kilobitsPerSecond));
  }

  /**
   * Removes all injected faults.
   *
   * @return the number of packets dropped since the previous call
   */
  public long heal() throws IOException, InterruptedException {
    long dropped = 0;
    for (int machine = 1; machine <= count; machine++) {
      Matcher counters = DROPPED.matcher(runOn(machine, "nft list chain inet cut in"));
      while (counters.find()) {
        dropped += Long.parseLong(counters.group(1));
      }
      runOn(machine, "nft flush chain inet cut in");
      if (run("tc qdisc show dev " + namespace(machine)).contains("tbf")) {
        run("tc qdisc del dev " + namespace(machine) + " root");
      }
    }
    return dropped;
  }

  private String runOn(int machine, String command) throws IOException, InterruptedException {
    return run(String.join(" ", launcher(machine)) + " " + command);
  }

  private static String run(String command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command.split(" ", -1)).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int exitCode = process.waitFor();
    if (exitCode != 0) {
      throw new IOException(
          String.format(
              Locale.ROOT, "%s exited with code %d: %s", command, exitCode, output.strip()));
    }
    return output;
  }

  private void remove() {
    for (int machine = 1; machine <= count; machine++) {
      removeNamespace(namespace(machine));
    }
    runQuietly("ip link del " + name);
  }

  /** Returns the command's output, which is empty if it fails. */
  private static String runQuietly(String command) {
    try {
      return run(command);
    } catch (IOException e) {
      // The namespace or link does not exist.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return "";
  }

  /** Removes the machines, and kills the processes that still run on them. */
  @Override
  public void close() {
    remove();
  }
}
