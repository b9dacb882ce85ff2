package io.ottla.cli.node;

import picocli.CommandLine.Command;

/** {@code ./ottla node recover-cells}. */
@Command(
    name = "recover-cells",
    description = {
      "Continues each cell that has lost two brokers from the third. Acknowledged events that it"
          + " lacks are LOST. Prints the plan unless --execute is given.",
      "Stability: experimental."
    })
final class NodeRecoverCells extends NodeRecoveryCommand {
  @Override
  protected void run(NodeAdmin admin) {
    confirmExecution("recover the cells, and give up the events that only the lost nodes have?");
    CellRecoveryReport report = admin.recoverCells(lost, execute);
    print(report.json(), () -> printText(report));
    if (execute && report.cells().stream().anyMatch(cell -> cell.obstacle().isPresent())) {
      console().printMessage("the cells with an obstacle are not recovered");
      markFailed();
    }
  }

  private void printText(CellRecoveryReport report) {
    console().printLine("lost nodes: " + format(report.lost()));
    report.cells().forEach(this::printCell);
    report.warnings().forEach(warning -> console().printLine("DATA LOSS: " + warning));
    if (report.cells().isEmpty()) {
      console().printMessage("every cell has a majority, so none needs a recovery");
    } else if (report.executed()) {
      console()
          .printMessage(
              "the recovery has started. %s shows when it has finished"
                  .formatted(commandLine("status")));
    } else {
      printHowToExecute("recover-cells", report.lost());
    }
  }

  private void printCell(CellRecoveryReport.Cell cell) {
    console()
        .printLine(
            "cluster %s, brokers %s (lost: %s)"
                .formatted(cell.cluster(), format(cell.brokers()), format(cell.lostBrokers())));
    for (CellRecoveryReport.Group group : cell.groups()) {
      console()
          .printLine(
              "  group %d continues from broker %d, whose last entry from a leader is of %s%s"
                  .formatted(
                      group.group(),
                      group.broker(),
                      group.lastEntryAt().orElse("an unknown time"),
                      group
                          .lastContactAt()
                          .map(time -> ", and which last heard from a leader at " + time)
                          .orElse("")));
    }
    cell.obstacle().ifPresent(obstacle -> console().printLine("  obstacle: " + obstacle));
  }
}
