package io.ottla.broker.node;

import io.ottla.broker.node.DeploymentState.Result;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/**
 * A command that is submitted here or at the leading node, until that succeeds or the time is over.
 * Immutable.
 */
record Submission(DeploymentCommand command, Duration limit) {
  private static final long PAUSE_MILLIS = 50;

  /**
   * Submits the command, and returns its result.
   *
   * @param own the number of this node
   * @throws Nodes.CommandRefusedException if the nodes have refused it
   * @throws IOException if it was not submitted, as far as is known; the message says why
   */
  Result run(DeploymentGroup group, NodeCalls calls, int own)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    String reason = "no node leads the deployment";
    while (System.nanoTime() - startNanos < limit.toNanos()) {
      OptionalInt leading = group.leadingNode();
      try {
        if (leading.isPresent()) {
          Result result =
              leading.getAsInt() == own
                  ? group.submit(command, limit)
                  : calls.ask(leading.getAsInt(), NodeCalls.NodeCall.SUBMIT, command, Result.class);
          if (result.refusal().isEmpty()) {
            return result;
          }
          throw new Nodes.CommandRefusedException(result.refusal());
        }
      } catch (Nodes.CommandRefusedException e) {
        throw e;
      } catch (IOException e) {
        reason = e.getMessage();
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
    throw new IOException("the nodes could not agree in time: " + reason);
  }
}
