package io.ottla.service.admin;

import io.ottla.cluster.node.membership.CommandRejectedException;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.node.membership.QuorumRecovery;
import io.ottla.cluster.node.membership.RecoveryPlan;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Plans or executes the recovery of a lost controller quorum. Thread-safe. */
public final class RecoverQuorum {
  private final Deployment deployment;

  public RecoverQuorum(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * A planned or completed recovery. All lists of node ids are sorted.
   *
   * @param voters the nodes of the new quorum, including a lost one if only two have survived
   * @param warnings what may be lost or remains to be repaired, one item each
   */
  public record RecoveryReport(
      boolean executed,
      List<Integer> survivors,
      List<Integer> lost,
      List<Integer> voters,
      List<String> warnings) {}

  /**
   * Checks whether the quorum can be recovered from the reachable nodes, and optionally does so.
   *
   * @param lost the ids of all unreachable nodes; may be empty for a dry run
   * @param shouldExecute true to block until the new quorum has committed an entry; false for a dry
   *     run
   * @throws ServiceException {@code RECOVERY_REJECTED} if nothing was changed, or {@code
   *     NOT_COMMITTED} if the request must be repeated
   */
  public RecoveryReport recover(Set<Integer> lost, boolean shouldExecute) {
    if (!shouldExecute) {
      return run(lost, false);
    }
    var audit =
        AuditedOperation.begin(OperationType.QUORUM_RECOVER, "").with("lost", new TreeSet<>(lost));
    return audit.call(() -> run(lost, true));
  }

  private RecoveryReport run(Set<Integer> lost, boolean shouldExecute) {
    Optional<QuorumRecovery> recovery = deployment.nodes().map(Nodes::quorumRecovery);
    if (recovery.isEmpty()) {
      throw new ServiceException(
          ErrorCode.RECOVERY_REJECTED, "a single server has no controller quorum");
    }
    try {
      RecoveryPlan plan = shouldExecute ? recovery.get().execute(lost) : recovery.get().plan(lost);
      return new RecoveryReport(
          shouldExecute,
          plan.survivors(),
          plan.lost(),
          plan.voters().stream().sorted().toList(),
          plan.warnings());
    } catch (CommandRejectedException e) {
      throw new ServiceException(ErrorCode.RECOVERY_REJECTED, e.getMessage());
    } catch (IOException e) {
      throw new ServiceException(
          ErrorCode.NOT_COMMITTED,
          "the recovery did not finish, so run it again: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ServiceException(ErrorCode.NOT_READY, "the server is stopping");
    }
  }
}
