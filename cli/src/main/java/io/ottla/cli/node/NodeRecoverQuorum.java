package io.ottla.cli.node;

import picocli.CommandLine.Command;

/** {@code ./ottla node recover-quorum}. */
@Command(
    name = "recover-quorum",
    description = {
      "Creates a new controller quorum from the reachable nodes, after two voters were lost."
          + " Prints the plan unless --execute is given.",
      "Stability: experimental."
    })
final class NodeRecoverQuorum extends NodeRecoveryCommand {
  @Override
  protected void run(NodeAdmin admin) {
    confirmExecution(
        "replace the controller quorum, and give up the changes that only the lost nodes have?");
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
      printHowToExecute("recover-quorum", report.lost());
    }
  }
}
