package io.ottla.cli.node;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code ./ottla node recover-quorum}. */
@Command(
    name = "recover-quorum",
    description = {
      "Creates a new controller quorum from the reachable nodes, after two voters were lost."
          + " Prints the plan unless --execute is given.",
      "Stability: experimental."
    })
final class NodeRecoverQuorum extends NodeAdminCommand {
  @Option(
      names = "--lost",
      paramLabel = "ID",
      split = ",",
      description = "Ids of all unreachable nodes. Make sure that they are stopped.")
  private List<Integer> lost = new ArrayList<>();

  @Option(names = "--execute", description = "Carry out the plan.")
  private boolean execute;

  @Override
  protected void run(NodeAdmin admin) {
    QuorumRecoveryReport report = admin.recoverQuorum(lost, execute);
    print(report.json(), () -> printText(report));
  }

  private void printText(QuorumRecoveryReport report) {
    console().printLine("surviving nodes: " + format(report.survivors()));
    console().printLine("lost nodes:      " + format(report.lost()));
    console().printLine("new voters:      " + format(report.voters()));
    report.warnings().forEach(warning -> console().printLine("warning: " + warning));
    if (report.executed()) {
      console().printMessage("recovered the controller quorum");
    } else {
      String lostOption = report.lost().isEmpty() ? "" : " --lost " + format(report.lost());
      console()
          .printMessage(
              "nothing was changed. Make sure that all lost nodes are stopped, and run:"
                  + " ./ottla node recover-quorum%s --execute".formatted(lostOption));
    }
  }

  static String format(List<Integer> nodes) {
    return nodes.isEmpty()
        ? "none"
        : String.join(",", nodes.stream().map(String::valueOf).toList());
  }
}
