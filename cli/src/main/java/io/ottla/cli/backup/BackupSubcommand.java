package io.ottla.cli.backup;

import io.ottla.cli.terminal.RequestCommand;
import io.ottla.client.wire.Transport;

/** Base class of the {@code backup} and {@code restore} commands that call a server. */
abstract class BackupSubcommand extends RequestCommand {
  @Override
  protected final void execute() {
    try (Transport transport = transport()) {
      run(new Backups(transport));
    }
  }

  /** Runs the command, which succeeds unless it throws or calls {@link #markFailed}. */
  protected abstract void run(Backups backups);
}
