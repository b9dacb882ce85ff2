package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.CliProcess.Result;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code consume} with tokens that may read a topic, but not describe it. */
@Tag("merge")
class ReadGrantIT {
  @TempDir static Path directory;
  private static ServerProcess server;
  private static CliProcess cli;
  private static String admin;
  private static String ada;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    String tokens = directory.resolve("tokens.json").toString();
    Path config =
        Files.writeString(directory.resolve("config.yaml"), "filters:\n  mine: key == auth.sub\n");
    admin =
        CliProcess.withoutServer(directory)
            .run("token", "create", "me", "--role", "admin", "--token-file", tokens)
            .lines()
            .getLast();
    server =
        CliProcess.startServer(
            directory,
            "--token-file",
            tokens,
            "--config",
            config.toString(),
            "--kafka-port",
            "off");
    cli = CliProcess.forServer(server, directory);
    run(admin, "cluster create c1 --brokers 1 --partitions 2");
    run(admin, "topic create notes");
    ada = run(admin, "token create ada --grant read:notes?mine").getLast();
    produce(0, "ada:1\nbob:2\n");
    produce(1, "ada:3\nada:4\n");
  }

  private static void produce(int partition, String lines) throws IOException {
    Result produced = attempt(admin, lines, "produce notes -k : -p " + partition);
    assertThat(produced.exitCode()).as(produced.err()).isZero();
  }

  @AfterAll
  static void stop() throws InterruptedException {
    server.kill();
  }

  @Test
  void printsOnlyTheGrantedEvents() throws IOException {
    for (String options : List.of("", " --follow --lag -c 3", " -o 1970-01-02", " -o -5")) {
      assertThat(run(ada, "consume notes" + options)).containsExactlyInAnyOrder("1", "3", "4");
    }
  }

  @Test
  void selectsByPositionAndFilter() throws IOException {
    assertThat(run(ada, "consume notes -p 1 -o -1")).containsExactly("4");
    assertThat(run(ada, "consume notes -p 1 --until 1")).containsExactly("3");
    assertThat(run(ada, "consume notes --filter value<3")).containsExactly("1");
    assertThat(run(ada, "consume notes -o latest")).isEmpty();
  }

  @Test
  void worksWithAGrantOnAnotherTopic() throws IOException {
    String token =
        run(admin, "token create mixed --grant read:notes --grant consume:other").getLast();

    assertThat(run(token, "consume notes")).hasSize(4);
  }

  @Test
  void groupsAndOtherTopicsAreForbidden() throws IOException {
    assertThat(attempt(ada, "", "consume notes -g mine").err()).contains("forbidden");
    assertThat(attempt(ada, "", "consume other").err()).contains("forbidden");
  }

  private static List<String> run(String token, String command) throws IOException {
    Result result = attempt(token, "", command);
    assertThat(result.exitCode()).as(result.err()).isZero();
    return result.lines();
  }

  private static Result attempt(String token, String stdin, String command) throws IOException {
    return cli.runWithText(stdin, Map.of("OTTLA_TOKEN", token), command.split(" "));
  }
}
