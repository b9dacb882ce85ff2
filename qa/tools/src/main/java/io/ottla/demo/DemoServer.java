package io.ottla.demo;

import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** The server that the demo starts for itself, in a directory of its own. */
record DemoServer(ServerProcess process, Path directory) {
  static DemoServer start(boolean keep) throws IOException, InterruptedException {
    var command = ServerProcess.Command.inNewDirectory("demo-");
    ServerProcess process = ServerProcess.start(command, Duration.ofSeconds(30));
    if (!keep) {
      process.killAtExit();
    }
    return new DemoServer(process, command.workingDirectory());
  }

  Path dataDirectory() {
    return directory.resolve("data");
  }
}
