package io.ottla.cli.node;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.NodeDescription;
import io.ottla.client.admin.OttlaAdmin;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The commands of {@code ./ottla node}, one class for each verb. */
public final class NodeCommands {
  private NodeCommands() {}

  /** Returns the commands, which read from and write to that console. */
  public static List<Object> on(Console console) {
    return List.of(new NodeList(console), new NodeReplace(console));
  }

  @Command(name = "list", description = "Lists the nodes of the deployment, and which one leads.")
  static final class NodeList extends AdminCommand {
    NodeList(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return show(console(), json(), admin.listNodes());
    }

    static int show(Console console, boolean json, List<NodeDescription> nodes) {
      if (json) {
        console.line(document("nodes", nodes, NodeDescription::json));
        return ExitCode.OK;
      }
      Table table = new Table("NODE", "STATE", "LEADS", "URL");
      for (NodeDescription node : nodes) {
        table.row(
            node.id(),
            node.state(),
            node.leading() ? "yes" : null,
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
}
