package io.ottla.cli.terminal;

import io.ottla.client.admin.OttlaAdmin;

/** Base class of commands that use the admin client of the Java library. */
public abstract class AdminCommand extends RequestCommand {
  @Override
  protected final void execute() {
    try (OttlaAdmin admin = OttlaAdmin.using(transport())) {
      run(admin);
    }
  }

  /** Runs the command, which succeeds unless it throws or calls {@link #markFailed}. */
  protected abstract void run(OttlaAdmin admin);
}
