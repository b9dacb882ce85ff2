package io.ottla.system.matrix;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests every {@link Feature} against every {@link Operation}, on a real server.
 *
 * <p>For each row, all features arrange their state in topics of their own, and the operation runs
 * once. Each cell is then verified as a separate test. To add a feature, add a {@link Column}. A
 * new operation does not compile until every feature states what must hold after it.
 *
 * <p>To run a part of the matrix, set {@code ottla.rows} or {@code ottla.columns} to a regular
 * expression.
 */
@Tag("soak")
class FeatureMatrixIT {
  private static final List<Column> COLUMNS = selected("ottla.columns", Column.values());

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path directory;

  private static MatrixServer server;
  private static Row row;

  enum Column {
    QUEUE(QueueFeature::new),
    SCANNED_QUEUE(ScannedQueueFeature::new),
    SCHEDULED_EVENT(ScheduledEventFeature::new),
    CHANGED_JOB(ChangedJobFeature::new),
    DEAD_LETTER(DeadLetterFeature::new),
    WEBHOOK(WebhookFeature::new),
    INCOMING_WEBHOOK(IncomingWebhookFeature::new),
    SCHEDULE(ScheduleFeature::new),
    SCHEMA(SchemaFeature::new),
    EVENT_ID(EventIdFeature::new),
    FILTERED_READ(FilteredReadFeature::new),
    ERASED_KEY(ErasedKeyFeature::new),
    HTTP_TRANSACTION(HttpTransactionFeature::new),
    OPEN_TRANSACTION(OpenTransactionFeature::new),
    ABORTED_TRANSACTION(AbortedTransactionFeature::new);

    @SuppressWarnings("ImmutableEnumChecker") // Constructor references have no state.
    private final Function<TestTopic, Feature> constructor;

    Column(Function<TestTopic, Feature> constructor) {
      this.constructor = constructor;
    }
  }

  @BeforeAll
  static void startServer() throws Exception {
    server = MatrixServer.start(directory);
  }

  @AfterAll
  static void stopServer() throws Exception {
    try (var _ = server) {
      closeRow();
    }
  }

  @ParameterizedTest(name = "{0}, {1}")
  @MethodSource("cells")
  void featureHoldsAfterOperation(Operation operation, Column column) throws Throwable {
    rowOf(operation).verify(column);
  }

  static Stream<Arguments> cells() {
    return selected("ottla.rows", Operation.values()).stream()
        .flatMap(operation -> COLUMNS.stream().map(column -> Arguments.of(operation, column)));
  }

  private static <E extends Enum<E>> List<E> selected(String property, E[] constants) {
    String pattern = System.getProperty(property, ".*");
    return Stream.of(constants).filter(constant -> constant.name().matches(pattern)).toList();
  }

  private static Row rowOf(Operation operation) throws Exception {
    if (row == null || row.operation != operation) {
      closeRow();
      row = new Row(operation);
      row.run();
    }
    return row;
  }

  private static void closeRow() throws Exception {
    if (row != null) {
      row.features.values().forEach(Feature::close);
      row.operation.undo(server);
    }
  }

  /** An operation, and the features that it is applied to. */
  private static final class Row {
    private final Operation operation;
    private final Map<Column, Feature> features = new EnumMap<>(Column.class);
    private boolean performed;

    Row(Operation operation) {
      this.operation = operation;
    }

    void run() throws Exception {
      for (Column column : COLUMNS) {
        var topic = new TestTopic(server, (operation + "-" + column).toLowerCase(Locale.ROOT));
        topic.create();
        Feature feature = column.constructor.apply(topic);
        features.put(column, feature);
        feature.arrange();
      }
      operation.perform(server, List.copyOf(features.values()));
      performed = true;
    }

    void verify(Column column) throws Throwable {
      assertThat(performed).withFailMessage("the row failed; see its first cell").isTrue();
      for (Executable check : features.get(column).checksAfter(operation)) {
        check.execute();
      }
    }
  }
}
