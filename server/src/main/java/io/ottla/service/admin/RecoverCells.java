package io.ottla.service.admin;

import io.ottla.cluster.node.membership.CommandRejectedException;
import io.ottla.cluster.node.membership.Membership;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.node.placement.LostCell;
import io.ottla.cluster.node.placement.TopologyCommand.RecoverCell;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.LostCells;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.api.GroupSpec;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Plans or starts the unclean recovery of the cells that have lost their majority. Thread-safe. */
public final class RecoverCells {
  private static final Logger LOG = LoggerFactory.getLogger(RecoverCells.class);

  private final Deployment deployment;

  public RecoverCells(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * A planned or started recovery.
   *
   * @param lost the sorted ids of the unreachable nodes
   * @param warnings what may be lost, one item each
   */
  public record CellsReport(
      boolean executed, List<Integer> lost, List<CellReport> cells, List<String> warnings) {}

  /**
   * A cell that has groups without a majority.
   *
   * @param node the node on which a lost broker restarts; empty if there is an obstacle
   * @param obstacle why the cell is not recovered, with the remedy
   */
  public record CellReport(
      String cluster,
      List<Integer> brokers,
      List<Integer> lostBrokers,
      List<GroupReport> groups,
      Optional<Integer> node,
      Optional<String> obstacle) {}

  /**
   * A group without a majority.
   *
   * @param broker the broker whose replica is kept
   * @param lastEntryAt when a leader wrote the last proposal that the replica has, if that is known
   * @param lastContactAt when it last heard from a leader or was one, if it has since it started
   */
  public record GroupReport(
      int group, int broker, Optional<Instant> lastEntryAt, Optional<Instant> lastContactAt) {}

  /**
   * Finds the lost cells, and optionally starts to recover those without an obstacle.
   *
   * @param lost the ids of all unreachable nodes; may be empty for a dry run
   * @param shouldExecute true to block until the controller quorum has committed the recoveries,
   *     which then finish by themselves; false for a dry run
   * @throws ServiceException {@code RECOVERY_REJECTED} if nothing was changed, or {@code
   *     NOT_COMMITTED} if the request must be repeated
   */
  public CellsReport recover(Set<Integer> lost, boolean shouldExecute) {
    if (!shouldExecute) {
      return run(lost, false);
    }
    var audit =
        AuditedOperation.begin(OperationType.CELL_RECOVER, "").with("lost", new TreeSet<>(lost));
    return audit.call(() -> run(lost, true));
  }

  private CellsReport run(Set<Integer> confirmed, boolean shouldExecute) {
    Nodes nodes = deployment.nodes().orElse(null);
    if (nodes == null) {
      throw rejected("a single server is recovered while it is stopped: see ottla recover --help");
    }
    if (shouldExecute && !nodes.quorum().awaitCurrentView()) {
      throw rejected(nodes.quorum().readBarrierFailure());
    }
    List<Integer> lost;
    Map<String, List<LostCell>> cells;
    try {
      lost = nodes.members().findLost();
      if (shouldExecute || !confirmed.isEmpty()) {
        Membership.requireConfirmed(lost, confirmed);
      }
      cells = new LostCells(deployment, nodes).plan();
    } catch (CommandRejectedException e) {
      throw rejected(e.getMessage());
    }
    List<CellReport> reports = new ArrayList<>();
    cells.forEach((cluster, list) -> list.forEach(cell -> reports.add(describe(cluster, cell))));
    var report = new CellsReport(shouldExecute, lost, reports, warnings(reports));
    List<RecoverCell> commands =
        cells.values().stream()
            .flatMap(List::stream)
            .flatMap(cell -> cell.command().stream())
            .toList();
    return shouldExecute ? execute(nodes, commands, report) : report;
  }

  private static CellsReport execute(Nodes nodes, List<RecoverCell> commands, CellsReport report) {
    if (commands.isEmpty()) {
      throw rejected(
          report.cells().isEmpty()
              ? "every cell has a majority, so none needs a recovery"
              : report.cells().stream()
                  .map(cell -> nameOf(cell) + ": " + cell.obstacle().orElseThrow())
                  .collect(Collectors.joining("; ")));
    }
    try {
      for (RecoverCell command : commands) {
        nodes.controllerClient().changeTopology(command);
      }
    } catch (IOException e) {
      throw new ServiceException(
          ErrorCode.NOT_COMMITTED,
          "not all recoveries may have started, so run this again: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ServiceException(ErrorCode.NOT_READY, "the server is stopping");
    }
    LOG.warn("started an unclean recovery: lostNodes={} cells={}", report.lost(), report.cells());
    return report;
  }

  private static ServiceException rejected(String reason) {
    return new ServiceException(ErrorCode.RECOVERY_REJECTED, reason);
  }

  private CellReport describe(String cluster, LostCell cell) {
    List<GroupReport> groups = new ArrayList<>();
    cell.survivors()
        .forEach((group, survivor) ->
            groups.add(
                new GroupReport(
                    group,
                    survivor.broker(),
                    survivor.journalEnd().writtenAt(),
                    survivor
                        .journalEnd()
                        .sinceLeaderContactMs()
                        .map(deployment.clock().instant()::minusMillis))));
    return new CellReport(
        cluster,
        cell.brokers(),
        cell.lostBrokers(),
        groups,
        cell.command().map(RecoverCell::to),
        cell.obstacle());
  }

  private static String nameOf(CellReport cell) {
    return "brokers %s of cluster %s".formatted(cell.brokers(), cell.cluster());
  }

  private static List<String> warnings(List<CellReport> cells) {
    List<String> warnings = new ArrayList<>();
    for (CellReport cell : cells) {
      warnings.add(
          nameOf(cell)
              + ": the loss is unknown. One replica cannot tell what the other two have"
              + " acknowledged after its last entry. That may include a part of a transaction");
      if (cell.groups().stream().anyMatch(group -> group.group() == GroupSpec.METADATA_GROUP)) {
        warnings.add(
            ("cluster %s: changes to topics, queues, schemas and consumers after the last entry of"
                    + " group 0 are undone in all cells. If the data groups still have events of a"
                    + " topic that is lost in this way, they appear in quarantined-<id>-<name>")
                .formatted(cell.cluster()));
      }
    }
    return warnings;
  }
}
