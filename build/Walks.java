import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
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
  private static final Path OUT = Path.of("target", "walks");
  private static final Pattern READY = Pattern.compile("Ottla is ready at (\\S+) ");
  private static final Pattern CONSUMER = Pattern.compile("\"consumer_id\":(\\d+)");

  /** One measured request, and the files that ran for it. */
  private record Walk(String kind, Set<String> files) {}

  private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<Walk> walks = new ArrayList<>();
  private final URI url;

  private Walks(URI url) {
    this.url = url;
  }

  public static void main(String[] arguments) throws Exception {
    deleteTree(OUT);
    Files.createDirectories(OUT);
    Path log = OUT.resolve("server.log");
    Path recording = OUT.resolve("walks.jfr");
    Path data = OUT.resolve("data");
    new ProcessBuilder("./ottla", "serve", "--help").inheritIO().redirectOutput(log.toFile()).start().waitFor(); // builds what is missing
    ProcessBuilder serve = new ProcessBuilder("./ottla", "serve", "--port", "0", "--kafka-port", "off", "--data-dir", data.toString());
    // Classes are traced as they are loaded. Java 25 breaks records that it changes later, or takes from the start-up cache.
    String tracing = "-XX:AOTMode=off -XX:StartFlightRecording:maxsize=2G,settings=%s,filename=%s".formatted(settings(), recording);
    serve.environment().put("OTTLA_JAVA_OPTS", tracing);
    Process server = serve.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Walks walks;
    try {
      walks = new Walks(awaitReady(server, log));
      walks.sendAll();
    } finally {
      server.destroy();
      server.waitFor();
      deleteTree(data);
    }
    walks.assignCalls(recording);
    Files.delete(recording);
    walks.print();
  }

  private static URI awaitReady(Process server, Path log) throws IOException, InterruptedException {
    while (!server.waitFor(100, TimeUnit.MILLISECONDS)) {
      Matcher ready = READY.matcher(Files.readString(log));
      if (ready.find()) {
        return URI.create(ready.group(1));
      }
    }
    throw new IOException("the server ended before it was ready: see " + log);
  }

  private void sendAll() throws IOException, InterruptedException {
    send("/cluster", "{\"name\":\"c1\"}");
    send("/topic", "{\"name\":\"t\"}");
    send("/topic", "{\"name\":\"empty\"}");
    Matcher consumer = CONSUMER.matcher(send("/consumer", "{\"topics\":[\"t\"],\"group\":\"g\"}"));
    String poll = "/events?auto_commit_interval_ms=0&consumer_id=" + consumer.results().findFirst().orElseThrow().group(1);
    rounds(poll);
    walks.clear(); // those were to warm the server up
    rounds(poll);
  }

  private void print() throws IOException {
    Map<String, List<Walk>> byKind = walks.stream().collect(groupingBy(Walk::kind, LinkedHashMap::new, toList()));
    for (Map.Entry<String, List<Walk>> kind : byKind.entrySet()) {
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
    send(target, body);
    walks.add(new Walk(kind, new TreeSet<>()));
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
          <event name="jdk.SocketRead"><setting name="enabled">true</setting><setting name="throttle">off</setting></event>
          <event name="jdk.SocketWrite"><setting name="enabled">true</setting><setting name="throttle">off</setting></event>
        </configuration>
        """
            .formatted(filter));
  }

  /** The recorder's clock drifts from ours. So a request lasts from the server's first read of it to the last write of its answer. */
  private void assignCalls(Path recording) throws IOException {
    List<RecordedEvent> events = RecordingFile.readAllEvents(recording);
    events.sort(Comparator.comparing(event -> event.hasField("method") ? event.getStartTime() : event.getEndTime()));
    List<Set<String>> requests = new ArrayList<>();
    Set<String> unwritten = new TreeSet<>();
    boolean isAnswered = true;
    for (RecordedEvent event : events) {
      String type = event.getEventType().getName();
      if (type.equals("jdk.MethodTrace")) {
        unwritten.add(event.<RecordedMethod>getValue("method").getType().getName().split("\\$")[0]);
      } else if (type.equals("jdk.SocketWrite")) {
        requests.getLast().addAll(unwritten);
        isAnswered = true;
      } else if (type.equals("jdk.SocketRead") && isAnswered && event.getLong("bytesRead") > 0) {
        requests.add(new TreeSet<>());
        unwritten.clear();
        isAnswered = false;
      }
    }
    for (Walk walk : walks.reversed()) {
      walk.files().addAll(requests.removeLast());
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
