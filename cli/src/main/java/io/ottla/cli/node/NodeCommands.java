package io.ottla.cli.node;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.BrokerMove;
import io.ottla.client.admin.NodeDescription;
import io.ottla.client.admin.OttlaAdmin;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands of {@code ./ottla node}, one class for each verb. */
public final class NodeCommands {
  private NodeCommands() {}

  /** Returns the commands, which read from and write to that console. */
  public static List<Object> on(Console console) {
    return List.of(
        new NodeList(console),
        new NodeDrain(console),
        new NodeRemove(console),
        new NodeReplace(console));
  }

  @Command(
      name = "list",
      description = "Lists the nodes of the deployment, and the brokers that move between them.")
  static final class NodeList extends AdminCommand {
    NodeList(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      int code = show(console(), json(), admin.listNodes());
      for (BrokerMove move : json() ? List.<BrokerMove>of() : admin.listMoves()) {
        console()
            .line(
                "broker "
                    + move.broker()
                    + " of "
                    + move.cluster()
                    + " moves from node "
                    + move.from()
                    + " to "
                    + move.to()
                    + ": "
                    + move.percent()
                    + " %");
      }
      return code;
    }

    private static String state(NodeDescription node) {
      boolean isEmpty = node.brokers() == 0 && !node.voter();
      return node.state() + (!node.draining() ? "" : isEmpty ? ", drained" : ", draining");
    }

    static int show(Console console, boolean json, List<NodeDescription> nodes) {
      if (json) {
        console.line(document("nodes", nodes, NodeDescription::json));
        return ExitCode.OK;
      }
      Table table = new Table("NODE", "STATE", "LEADS", "BROKERS", "URL");
      for (NodeDescription node : nodes) {
        table.row(
            node.id(),
            state(node),
            node.leading() ? "yes" : null,
            node.brokers(),
            node.url().isEmpty() ? null : node.url());
      }
      table.print(console);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "replace",
      description = "Gives the place of a lost node to the new one that waits to join.")
  static final class NodeReplace extends AdminCommand {
    @Parameters(paramLabel = "ID", description = "The number of the lost node.")
    private int id;

    @Mixin private Confirmation yes;

    NodeReplace(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      confirm(
          yes,
          () ->
              "the data of node "
                  + id
                  + " will never be used again, even if its machine comes back. Replace it?");
      return NodeList.show(console(), json(), admin.replaceNode(id));
    }
  }

  @Command(
      name = "drain",
      description = "Moves all brokers away from a node. `node list` shows when it is drained.")
  static final class NodeDrain extends AdminCommand {
    @Parameters(paramLabel = "ID", description = "The number of the node.")
    private int id;

    @Option(names = "--cancel", description = "Let the node have brokers again.")
    private boolean cancel;

    NodeDrain(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return NodeList.show(console(), json(), admin.drainNode(id, !cancel));
    }
  }

  @Command(name = "remove", description = "Removes a drained node from the deployment.")
  static final class NodeRemove extends AdminCommand {
    @Parameters(paramLabel = "ID", description = "The number of the node.")
    private int id;

    NodeRemove(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return NodeList.show(console(), json(), admin.removeNode(id));
    }
  }
}
