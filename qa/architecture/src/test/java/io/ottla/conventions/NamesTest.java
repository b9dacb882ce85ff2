package io.ottla.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;

class NamesTest {
  private static final Set<String> NOT_A_JOB =
      Set.of("util", "utils", "common", "helper", "helpers", "impl", "manager", "managers", "misc");

  /** Names that mean the same wherever they stand: a part that any class or program may have. */
  private static final Set<String> ROLES = Set.of("Builder", "Config", "Main", "Snapshot");

  private static final Pattern TYPE =
      Pattern.compile(
          "^ *(?<modifiers>[a-z -]*)\\b(?:class|record|interface|enum)"
              + " (?<name>[A-Z]\\w*)(?<rest>[^{]*)",
          Pattern.MULTILINE);

  @Test
  void everyDirectoryOfSourcesNamesAJob() throws IOException {
    SourceTree tree = SourceTree.read();

    var nameless =
        tree.sources().stream().map(Path::getParent).distinct().filter(NamesTest::isNameless);

    assertThat(nameless)
        .as("packages whose name says nothing about what they are for: name the job instead")
        .isEmpty();
  }

  /** A class that stands in for one of a library's keeps the library's package. */
  private static boolean isNameless(Path directory) {
    return directory.toString().contains("io/ottla")
        && StreamSupport.stream(directory.spliterator(), false)
            .anyMatch(segment -> NOT_A_JOB.contains(segment.toString()));
  }

  /**
   * The cases of a sealed type are left out, as that type is a part of their names: {@code
   * Answer.Refused}.
   */
  @Test
  void noNameOfATypeMeansTwoThingsInOneModule() throws IOException {
    SourceTree tree = SourceTree.read();
    Map<String, List<Path>> places = new TreeMap<>();

    for (Path file : tree.mainSources()) {
      for (String name : typesIn(tree.text(file).orElseThrow())) {
        places.computeIfAbsent(file.getName(0) + ": " + name, _ -> new ArrayList<>()).add(file);
      }
    }

    assertThat(places).containsKeys("server: Outcome", "server: TopicRequest");
    assertThat(places.entrySet().stream().filter(named -> named.getValue().size() > 1)).isEmpty();
  }

  private static List<String> typesIn(String source) {
    List<MatchResult> types = TYPE.matcher(source).results().toList();
    List<String> sealed =
        types.stream()
            .filter(type -> type.group("modifiers").contains("sealed"))
            .map(type -> type.group("name"))
            .toList();
    return types.stream()
        .filter(
            type ->
                sealed.stream().noneMatch(one -> type.group("rest").contains("implements " + one)))
        .map(type -> type.group("name"))
        .filter(name -> !ROLES.contains(name))
        .toList();
  }
}
