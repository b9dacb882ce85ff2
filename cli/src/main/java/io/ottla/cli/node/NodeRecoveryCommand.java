package io.ottla.cli.node;

import io.ottla.cli.terminal.Confirmation;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command that continues without lost nodes, and prints only its plan unless told otherwise. */
abstract class NodeRecoveryCommand extends NodeAdminCommand {
  @Option(
      names = "--lost",
      paramLabel = "ID",
      split = ",",
      description = "Ids of all unreachable nodes. Make sure that they are stopped.")
  List<Integer> lost = new ArrayList<>();

  @Option(names = "--execute", description = "Carry out the plan.")
  boolean execute;

  @Mixin private Confirmation confirmation;

  /** Obtains consent, unless this is a dry run. */
  final void confirmExecution(String prompt) {
    confirm(confirmation, () -> execute ? prompt : null);
  }

  /** Ends a dry run with the command line that carries it out. */
  final void printHowToExecute(String command, List<Integer> lostNodes) {
    String lostOption = lostNodes.isEmpty() ? "" : " --lost " + format(lostNodes);
    console()
        .printMessage(
            "nothing was changed. Make sure that all lost nodes are stopped, and run: "
                + commandLine("node %s%s --execute".formatted(command, lostOption)));
  }

  static String format(List<Integer> nodes) {
    return nodes.isEmpty()
        ? "none"
        : String.join(",", nodes.stream().map(String::valueOf).toList());
  }
}
