package io.ottla.torture.heap;

import io.ottla.torture.run.AgentJar;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The attacker's side of the full heap. It writes the agent, and tells it when to fill the heap.
 * One owner.
 */
public final class FullHeap {
  private final Path agent;
  private final Path fill;

  private FullHeap(Path agent, Path fill) {
    this.agent = agent;
    this.fill = fill;
  }

  /** Writes an agent into a directory. The heap is not filled yet. */
  public static FullHeap create(Path directory) throws IOException {
    Path agent = directory.resolve("heap-agent.jar");
    AgentJar.write(agent, HeapAgent.class);
    return new FullHeap(agent, directory.resolve("fill-the-heap"));
  }

  /**
   * Returns the options with which Java starts a server with the agent. Java then ends when it has
   * no memory left, as with {@code ./ottla serve}.
   */
  public List<String> jvmOptions() {
    return List.of("-javaagent:" + agent + "=" + fill, "-XX:+ExitOnOutOfMemoryError");
  }

  /** Makes the agent fill the heap of the running server within a moment. */
  public void fill() throws IOException {
    Files.createFile(fill);
  }

  /** Leaves the whole heap to the next server. */
  public void leave() throws IOException {
    Files.delete(fill);
  }

  /**
   * Returns the number of times that servers have begun to fill their heaps, according to their
   * output.
   */
  public static long fillings(String printed) {
    return printed.lines().filter(HeapAgent.FILLING::equals).count();
  }
}
