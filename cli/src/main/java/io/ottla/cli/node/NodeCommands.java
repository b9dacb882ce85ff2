package io.ottla.cli.node;

import io.ottla.cli.node.DeploymentDescription.UnusedNode;
import io.ottla.cli.node.DeploymentDescription.WaitingMove;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.Table;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla node}. */
@Command(
    name = "node",
    description = "Lists, drains, removes and replaces nodes.",
    mixinStandardHelpOptions = true,
    subcommands = {
      NodeCommands.NodeList.class,
      NodeCommands.NodeDrain.class,
      NodeCommands.NodeRemove.class,
      NodeCommands.NodeReplace.class,
      NodeRecoverQuorum.class,
      NodeRecoverCells.class
    })
public final class NodeCommands {
  private NodeCommands() {}

  /** Base class of the subcommands that print the nodes. */
  abstract static class NodeSubcommand extends NodeAdminCommand {
    void printNodes(List<NodeDescription> nodes) {
      print(jsonList("nodes", nodes, NodeDescription::json), table(nodes));
    }

    void printDeployment(DeploymentDescription deployment) {
      print(deployment.json(), () -> printText(deployment));
    }

    private void printText(DeploymentDescription deployment) {
      Console console = console();
      table(deployment.nodes()).print(console);
      if (deployment.nodes().stream().noneMatch(NodeDescription::controller)) {
        console.printLine(
            "no controller is known to the responding node. If this lasts, start or reconnect the"
                + " voters; if two are permanently lost, run: "
                + commandLine("node recover-quorum"));
      }
      for (BrokerReassignment move : deployment.reassignments()) {
        console.printLine(
            move.cluster() == null
                ? "moving the voter from node %s to %s".formatted(move.from(), move.to())
                : "reassigning broker %s of %s from node %s to %s: %s %%"
                    .formatted(
                        move.broker(), move.cluster(), move.from(), move.to(), move.percent()));
      }
      for (WaitingMove move : deployment.waiting()) {
        String subject =
            move.cluster() == null
                ? "the voter"
                : "broker %s of %s".formatted(move.broker(), move.cluster());
        console.printLine(
            "waiting to move %s from node %s (%s): %s"
                .formatted(subject, move.node(), move.reason(), move.detail()));
      }
      for (UnusedNode node : deployment.unused()) {
        console.printLine("node %s is unused: %s".formatted(node.node(), node.detail()));
        if (node.command() != null) {
          console.printLine("  to use it, run: " + commandLine(node.command()));
        }
      }
    }
  }

  private static Table table(List<NodeDescription> nodes) {
    Table table = new Table("NODE", "STATE", "CONTROLLER", "BROKERS", "URL");
    for (NodeDescription node : nodes) {
      table.addRow(
          node.id(),
          state(node),
          node.controller() ? "yes" : null,
          node.brokers(),
          node.url().isEmpty() ? null : node.url());
    }
    return table;
  }

  private static String state(NodeDescription node) {
    boolean isEmpty = node.brokers() == 0 && !node.voter();
    return node.state()
        + (!node.draining() ? "" : isEmpty ? ", drained" : ", draining")
        + (node.voter() && !node.voterInSync() ? ", voter not in sync" : "")
        + (node.state().equals("up") ? brokersNotInSync(node) : "");
  }

  private static String brokersNotInSync(NodeDescription node) {
    int count = node.brokers() - node.brokersInSync();
    return count == 0
        ? ""
        : ", %s %s not in sync".formatted(count, count == 1 ? "broker" : "brokers");
  }

  @Command(
      name = "list",
      description = {
        "Lists the nodes, and the reassignments that run or wait.",
        "Stability: stable."
      })
  static final class NodeList extends NodeSubcommand {
    @Override
    protected void run(NodeAdmin admin) {
      printDeployment(admin.describeDeployment());
    }
  }

  @Command(
      name = "replace",
      description = {
        "Replaces a lost node with a new node that is waiting to join.",
        "Stability: stable."
      })
  static final class NodeReplace extends NodeSubcommand {
    @Parameters(paramLabel = "ID", description = "Id of the lost node.")
    private int id;

    @Option(
        names = "--peer",
        paramLabel = "HOST:PORT",
        description = "Peer address of the new node. Required if several are waiting.")
    private @Nullable String peer;

    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(NodeAdmin admin) {
      reviewNextRequest(PlanReview.always(planOptions));
      printNodes(admin.replaceNode(id, peer));
    }
  }

  @Command(
      name = "drain",
      description = {
        "Reassigns all of a node's brokers to other nodes. `node list` shows the progress.",
        "Stability: stable."
      })
  static final class NodeDrain extends NodeSubcommand {
    @Parameters(paramLabel = "ID", description = "Node id.")
    private int id;

    @Option(
        names = "--cancel",
        description = "Cancel the drain, so that the node can host brokers again.")
    private boolean cancel;

    @Option(
        names = "--lost",
        description = "Rebuild the brokers of an unreachable node now, instead of waiting for it.")
    private boolean lost;

    @Override
    protected void run(NodeAdmin admin) {
      if (cancel && lost) {
        throw CommandFailure.usage("--cancel and --lost cannot be combined");
      }
      printDeployment(lost ? admin.drainLostNode(id) : admin.drainNode(id, !cancel));
    }
  }

  @Command(
      name = "remove",
      description = {"Removes a drained node from the deployment.", "Stability: stable."})
  static final class NodeRemove extends NodeSubcommand {
    @Parameters(paramLabel = "ID", description = "Node id.")
    private int id;

    @Override
    protected void run(NodeAdmin admin) {
      printNodes(admin.removeNode(id));
    }
  }
}
