package io.ottla.demo;

import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;

/** A single-node server that the demo starts in a new directory. */
record DemoServer(ServerProcess process, Path directory) {
  static DemoServer start(boolean keepRunning) throws IOException, InterruptedException {
    var command = ServerProcess.Command.inNewDirectory("demo-");
    ServerProcess process = ServerProcess.start(command, Wait.TIMEOUT);
    if (!keepRunning) {
      process.killAtExit();
    }
    return new DemoServer(process, command.workingDirectory());
  }

  Path dataDirectory() {
    return directory.resolve("data");
  }
}
