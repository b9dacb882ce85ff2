package io.ottla.torture.heap;

import io.ottla.torture.run.AgentJar;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Controls {@link HeapAgent} from the torture process: writes the agent jar and triggers the agent.
 * Not thread-safe.
 */
public final class HeapFiller {
  private final Path agentJar;
  private final Path triggerFile;

  private HeapFiller(Path agentJar, Path triggerFile) {
    this.agentJar = agentJar;
    this.triggerFile = triggerFile;
  }

  /** Writes the agent jar to {@code directory}, without triggering the agent. */
  public static HeapFiller create(Path directory) throws IOException {
    Path agentJar = directory.resolve("heap-agent.jar");
    AgentJar.write(agentJar, HeapAgent.class);
    return new HeapFiller(agentJar, directory.resolve("fill-the-heap"));
  }

  /**
   * Returns the JVM options that install the agent and, as in {@code ./ottla serve}, make the JVM
   * exit when it runs out of memory.
   */
  public List<String> jvmOptions() {
    return List.of("-javaagent:" + agentJar + "=" + triggerFile, "-XX:+ExitOnOutOfMemoryError");
  }

  /** Triggers the agent in the running server. Does not wait for the heap to fill. */
  public void fill() throws IOException {
    Files.createFile(triggerFile);
  }

  /** Removes the trigger, so that the next server process starts normally. */
  public void reset() throws IOException {
    Files.delete(triggerFile);
  }

  /** Counts how often the agent started to fill the heap, according to the server output. */
  public static long countFills(String output) {
    return output.lines().filter(HeapAgent.FILL_MESSAGE::equals).count();
  }
}
