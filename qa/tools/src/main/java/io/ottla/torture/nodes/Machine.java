package io.ottla.torture.nodes;

import io.ottla.driver.FreePorts;
import io.ottla.testkit.MachineNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The machine on which a node runs. Immutable.
 *
 * @param launcher command prefix that runs a program on the machine; empty for the local machine
 * @param host the address on which the node listens for clients
 * @param peerAddress the address on which it listens for other nodes, as {@code host:port}
 */
public record Machine(List<String> launcher, String host, int port, String peerAddress) {
  /** The port in the peer address of each machine of a network. */
  public static final int PEER_PORT = 9091;

  private static final int PORT = 8080;

  /**
   * With a session each, Linux divides the CPU among the nodes and not among their threads
   * ("autogroup" in sched(7)). Busy nodes would otherwise starve a starting one.
   */
  private static final List<String> NEW_SESSION =
      System.getProperty("os.name").equals("Linux") ? List.of("setsid") : List.of();

  /** Returns the machines of a network. */
  public static List<Machine> of(MachineNetwork network, int count) {
    List<Machine> machines = new ArrayList<>();
    for (int id = 1; id <= count; id++) {
      String host = network.address(id);
      List<String> launcher = new ArrayList<>(network.launcher(id));
      launcher.addAll(NEW_SESSION);
      machines.add(new Machine(launcher, host, PORT, host + ":" + PEER_PORT));
    }
    return machines;
  }

  /** Returns {@code count} machines on the loopback interface, each with its own ports. */
  public static List<Machine> onLoopback(int count) throws IOException {
    String host = "127.0.0.1";
    List<Integer> ports = FreePorts.find(2 * count);
    List<String> peers = new ArrayList<>();
    for (int port : ports.subList(count, 2 * count)) {
      peers.add(host + ":" + port);
    }
    peers.sort(null); // nodes are numbered in this order
    List<Machine> machines = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      machines.add(new Machine(NEW_SESSION, host, ports.get(i), peers.get(i)));
    }
    return machines;
  }
}
