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
 * Machines beside this one, as far as the network is concerned: Linux namespaces, connected by a
 * bridge. This process reaches all of them, whatever is cut between them. Only root may make them.
 * One owner.
 */
public final class MachineNetwork implements AutoCloseable {
  private static final List<String> PROGRAMS = List.of("ip", "nft", "tc");
  private static final int MOST_PER_PROCESS = 4;
  private static final AtomicInteger MADE = new AtomicInteger();
  private static final Pattern BRIDGE = Pattern.compile("^\\d+: (ottla\\d+): ");
  private static final Pattern DROPPED = Pattern.compile("counter packets (\\d+)");

  private final int count;
  private final String name;
  private final String addresses;

  private MachineNetwork(int count, int number) {
    this.count = count;
    this.name = "ottla" + number;
    this.addresses = "10.%d.%d.".formatted(64 + number / 256, number % 256);
  }

  /** Returns whether machines can be made here. */
  public static boolean isPossible() {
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
   * Makes so many machines, numbered from 1. First removes the machines of processes that were
   * killed, with all that runs on them.
   */
  public static MachineNetwork create(int count) throws IOException, InterruptedException {
    removeAbandoned();
    // Of all runs at the same time, each has another process id. The kernel removes the cables of
    // an earlier network of this process a moment after their machines.
    int number = MADE.getAndIncrement() % MOST_PER_PROCESS;
    MachineNetwork network =
        new MachineNetwork(
            count, (int) (ProcessHandle.current().pid() % 8_192) * MOST_PER_PROCESS + number);
    Runtime.getRuntime().addShutdownHook(new Thread(network::remove));
    network.connect();
    return network;
  }

  /**
   * Removes the networks whose owners have ended. A bridge without a mark is left alone, as its
   * owner may be about to mark it. The bridge goes last, so another process can finish this.
   */
  private static void removeAbandoned() throws IOException, InterruptedException {
    for (String link : run("ip -o link show type bridge").lines().toList()) {
      Matcher bridge = BRIDGE.matcher(link);
      Optional<NetworkOwner> owner = NetworkOwner.in(link);
      if (bridge.find() && owner.isPresent() && !owner.get().isAlive()) {
        String name = bridge.group(1);
        for (String line : run("ip netns list").lines().toList()) {
          String space = line.split(" ", 2)[0];
          if (space.startsWith(name + "-")) {
            endProcesses(space);
            quietly("ip netns del " + space);
            quietly("ip link del " + space);
          }
        }
        quietly("ip link del " + name);
      }
    }
  }

  private static void endProcesses(String space) throws IOException, InterruptedException {
    for (String pid : run("ip netns pids " + space).lines().toList()) {
      ProcessHandle.of(Long.parseLong(pid.strip())).ifPresent(ProcessHandle::destroyForcibly);
    }
  }

  private void connect() throws IOException, InterruptedException {
    run("ip link add %s type bridge".formatted(name));
    run("ip link set %s alias %s".formatted(name, NetworkOwner.current().mark()));
    run("ip link set %s up".formatted(name));
    run("ip addr add %s254/24 dev %s".formatted(addresses, name));
    for (int machine = 1; machine <= count; machine++) {
      String space = space(machine);
      run("ip netns add " + space);
      run("ip link add %s type veth peer name eth0 netns %s".formatted(space, space));
      run("ip link set %s master %s up".formatted(space, name));
      run("ip -n %s link set lo up".formatted(space));
      run("ip -n %s addr add %s/24 dev eth0".formatted(space, address(machine)));
      run("ip -n %s link set eth0 up".formatted(space));
      inside(machine, "nft add table inet cut");
      inside(machine, "nft add chain inet cut in { type filter hook input priority 0 ; }");
    }
  }

  private String space(int machine) {
    return name + "-" + machine;
  }

  /** The address of a machine. */
  public String address(int machine) {
    return addresses + machine;
  }

  /** Returns the program that runs another one on a machine. */
  public List<String> launcher(int machine) {
    return List.of("ip", "netns", "exec", space(machine));
  }

  /** Drops everything that a machine gets from another one, without a word. */
  public void deafen(int machine, int to) throws IOException, InterruptedException {
    inside(machine, "nft add rule inet cut in ip saddr " + address(to) + " counter drop");
  }

  /** Drops some of the packets that a machine gets from the other machines. */
  public void lose(int machine, int percent) throws IOException, InterruptedException {
    for (int other = 1; other <= count; other++) {
      if (other != machine) {
        inside(
            machine,
            "nft add rule inet cut in ip saddr %s numgen random mod 100 < %d counter drop"
                .formatted(address(other), percent));
      }
    }
  }

  /** Lets a machine get no more than so much from all others, this one included. */
  public void slow(int machine, int kilobitsPerSecond) throws IOException, InterruptedException {
    run(
        "tc qdisc add dev %s root tbf rate %dkbit burst 32kb latency 400ms"
            .formatted(space(machine), kilobitsPerSecond));
  }

  /**
   * Mends everything.
   *
   * @return how many packets were dropped since the last time
   */
  public long heal() throws IOException, InterruptedException {
    long dropped = 0;
    for (int machine = 1; machine <= count; machine++) {
      Matcher counters = DROPPED.matcher(inside(machine, "nft list chain inet cut in"));
      while (counters.find()) {
        dropped += Long.parseLong(counters.group(1));
      }
      inside(machine, "nft flush chain inet cut in");
      if (run("tc qdisc show dev " + space(machine)).contains("tbf")) {
        run("tc qdisc del dev " + space(machine) + " root");
      }
    }
    return dropped;
  }

  private String inside(int machine, String command) throws IOException, InterruptedException {
    return run(String.join(" ", launcher(machine)) + " " + command);
  }

  private static String run(String command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command.split(" ", -1)).redirectErrorStream(true).start();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int code = process.waitFor();
    if (code != 0) {
      throw new IOException(
          String.format(Locale.ROOT, "%s ended with %d: %s", command, code, printed.strip()));
    }
    return printed;
  }

  private void remove() {
    for (int machine = 1; machine <= count; machine++) {
      quietly("ip netns del " + space(machine));
    }
    quietly("ip link del " + name);
  }

  private static void quietly(String command) {
    try {
      run(command);
    } catch (IOException e) {
      // It was not there.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    remove();
  }
}
