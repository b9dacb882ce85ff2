import static java.util.stream.Collectors.joining;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;

/**
 * Counts the source files whose methods run for one request: {@code java build/Walks.java}, with Java 25 in the project's root. The
 * server is a warm one, with three brokers and without tokens. The files' names are left in {@code target/walks}.
 *
 * <p>Java's flight recorder traces each method of Ottla's (JEP 520). A file counts if it ran, on any thread, during nearly all requests of
 * a kind. So the work of timers is left out.
 */
public final class Walks {
  private static final int ROUNDS = 40;
  private static final int ROUNDS_THAT_COUNT = 36;
  private static final Path OUT = Path.of("target", "walks").toAbsolutePath();
  private static final Pattern READY = Pattern.compile("Ottla is ready at (\\S+) ");
  private static final Pattern CONSUMER = Pattern.compile("\"consumer_id\":(\\d+)");

  /** The time from a request to its answer, and the files that ran meanwhile. */
  private record Walk(Instant start, Instant end, Set<String> files) {}

  private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<String, List<Walk>> walks = new LinkedHashMap<>();
  private final URI url;

  private Walks(URI url) {
    this.url = url;
  }

  public static void main(String[] arguments) throws Exception {
    deleteTree(OUT);
    Files.createDirectories(OUT);
    String data = OUT.resolve("data").toString();
    Process server =
        new ProcessBuilder("./ottla", "serve", "--port", "0", "--kafka-port", "off", "--data-dir", data)
            .redirectErrorStream(true)
            .start();
    try {
      new Walks(awaitReady(server)).measure(server.pid());
    } finally {
      server.destroy();
      server.waitFor();
      deleteTree(Path.of(data));
    }
  }

  private static URI awaitReady(Process server) throws IOException {
    BufferedReader printed = server.inputReader();
    for (String line = printed.readLine(); line != null; line = printed.readLine()) {
      Matcher ready = READY.matcher(line);
      if (ready.find()) {
        Thread.ofVirtual().start(() -> printed.lines().forEach(_ -> {}));
        return URI.create(ready.group(1));
      }
      System.err.println(line);
    }
    throw new IOException("the server ended before it was ready");
  }

  private void measure(long pid) throws Exception {
    send("/cluster", "{\"name\":\"c1\"}");
    send("/topic", "{\"name\":\"t\"}");
    send("/topic", "{\"name\":\"empty\"}");
    Matcher consumer = CONSUMER.matcher(send("/consumer", "{\"topics\":[\"t\"],\"group\":\"g\"}"));
    String poll = "/events?consumer_id=" + consumer.results().findFirst().orElseThrow().group(1);
    Path recording = OUT.resolve("walks.jfr");
    jcmd(pid, "JFR.start", "name=walks", "settings=" + settings(), "maxsize=2G");
    rounds(poll);
    walks.clear();
    rounds(poll);
    jcmd(pid, "JFR.stop", "name=walks", "filename=" + recording);
    assignCalls(recording);
    Files.delete(recording);
    for (Map.Entry<String, List<Walk>> kind : walks.entrySet()) {
      Set<String> files = usualFiles(kind.getValue());
      Files.write(OUT.resolve(kind.getKey() + ".txt"), files);
      System.out.printf("%-8s %4d files%n", kind.getKey(), files.size());
    }
  }

  /** Each poll gets one event, and commits the one before it. */
  private void rounds(String poll) throws IOException, InterruptedException {
    for (int i = 0; i < ROUNDS; i++) {
      walk("publish", "/events", "{\"topic\":\"t\",\"key\":\"k\",\"value\":1}");
      walk("poll", poll, "");
      walk("read", "/events?topic=empty&partition=0&offset=0", "");
      walk("group", "/group/g", "");
    }
  }

  private void walk(String kind, String target, String body) throws IOException, InterruptedException {
    Thread.sleep(30); // what the last request set off comes to its end
    Instant start = Instant.now();
    send(target, body);
    walks.computeIfAbsent(kind, _ -> new ArrayList<>()).add(new Walk(start, Instant.now(), new TreeSet<>()));
  }

  /** Sends a GET if the body is empty, and else a POST. */
  private String send(String target, String body) throws IOException, InterruptedException {
    HttpRequest.Builder request = HttpRequest.newBuilder(url.resolve(target));
    if (!body.isEmpty()) {
      request.header("Content-Type", "application/json").POST(BodyPublishers.ofString(body));
    }
    HttpResponse<String> answer = client.send(request.build(), BodyHandlers.ofString());
    if (answer.statusCode() / 100 != 2) {
      throw new IOException(target + " was answered with " + answer.body());
    }
    return answer.body();
  }

  /** The recorder knows no patterns, so its settings name each class of the server. */
  private static Path settings() throws IOException {
    List<String> classes = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("server", "target"), 2)) {
      for (Path jar : files.filter(file -> file.getFileName().toString().matches("ottla-.*\\.jar")).toList()) {
        try (FileSystem packed = FileSystems.newFileSystem(jar);
            Stream<Path> entries = Files.walk(packed.getPath("/"))) {
          entries.map(Path::toString).filter(name -> name.matches("/io/ottla/[\\w/$]+\\.class")).forEach(classes::add);
        }
      }
    }
    String filter = classes.stream().map(name -> name.substring(1, name.lastIndexOf('.')).replace('/', '.')).collect(joining(";"));
    return Files.writeString(
        OUT.resolve("walks.jfc"),
        """
        <configuration version="2.0">
          <event name="jdk.MethodTrace">
            <setting name="enabled">true</setting>
            <setting name="stackTrace">false</setting>
            <setting name="threshold">0 ns</setting>
            <setting name="filter">%s</setting>
          </event>
        </configuration>
        """
            .formatted(filter));
  }

  private static void jcmd(long pid, String... command) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(), "" + pid));
    words.addAll(List.of(command));
    Process jcmd = new ProcessBuilder(words).redirectErrorStream(true).start();
    String said = jcmd.inputReader().lines().collect(joining("\n"));
    if (jcmd.waitFor() != 0) {
      throw new IOException("jcmd failed: " + said);
    }
  }

  private void assignCalls(Path recording) throws IOException {
    List<Walk> all = walks.values().stream().flatMap(List::stream).toList();
    try (RecordingFile events = new RecordingFile(recording)) {
      while (events.hasMoreEvents()) {
        RecordedEvent call = events.readEvent();
        Instant at = call.getStartTime();
        for (Walk walk : all) {
          if (at.isAfter(walk.start()) && at.isBefore(walk.end())) {
            walk.files().add(call.<RecordedMethod>getValue("method").getType().getName().split("\\$")[0]);
          }
        }
      }
    }
  }

  private static Set<String> usualFiles(List<Walk> ofOneKind) {
    Map<String, Integer> counts = new HashMap<>();
    ofOneKind.forEach(walk -> walk.files().forEach(file -> counts.merge(file, 1, Integer::sum)));
    counts.values().removeIf(count -> count < ROUNDS_THAT_COUNT);
    return new TreeSet<>(counts.keySet());
  }

  private static void deleteTree(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> paths = Files.walk(directory)) {
        for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }
}
