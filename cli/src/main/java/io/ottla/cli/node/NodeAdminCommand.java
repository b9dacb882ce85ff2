package io.ottla.cli.node;

import io.ottla.cli.terminal.RequestCommand;
import io.ottla.client.wire.Transport;

/** Base class of the {@code node} and {@code feature} commands. */
abstract class NodeAdminCommand extends RequestCommand {
  @Override
  protected final void execute() {
    try (Transport transport = transport()) {
      run(new NodeAdmin(transport));
    }
  }

  /** Runs the command, which succeeds unless it throws or calls {@link #markFailed}. */
  protected abstract void run(NodeAdmin admin);
}
