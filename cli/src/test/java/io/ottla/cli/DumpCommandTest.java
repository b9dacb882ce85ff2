package io.ottla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.RecordBatchBuilder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class DumpCommandTest {
  private static final String SEGMENT = "00000000000000000040.log";

  @TempDir private Path directory;
  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void printsEachKindOfKeyValueAndHeaderOnOneLine() throws IOException {
    byte[] binary = {-1, 0};
    var builder = new RecordBatchBuilder(Compression.NONE);
    builder.append(7, utf8("u42"), utf8("{\"total\":99}"), List.of());
    builder.append(8, null, utf8("{\n}"), List.of(new Header("a", "é".getBytes(UTF_8))));
    builder.append(9, utf8(""), null, List.of(new Header("b", binary), new Header("b", null)));
    builder.append(9, ByteBuffer.wrap(binary), ByteBuffer.wrap(binary), List.of());
    builder.append(9, null, utf8("null"), List.of());
    builder.append(9, null, utf8("1 2"), List.of());

    Result result = dump(SEGMENT, bytesOf(builder, 40));

    assertThat(result.out())
        .isEqualTo(
            """
            {"offset":40,"timestamp":7,"key":"u42","value":{"total":99}}
            {"offset":41,"timestamp":8,"key":null,"value_text":"{\\n}","header_list":[{"name":"a","value":"é"}]}
            {"offset":42,"timestamp":9,"key":"","value":null,\
            "header_list":[{"name":"b","value_base64":"/wA="},{"name":"b","value":null}]}
            {"offset":43,"timestamp":9,"key_base64":"/wA=","value_base64":"/wA="}
            {"offset":44,"timestamp":9,"key":null,"value_text":"null"}
            {"offset":45,"timestamp":9,"key":null,"value_text":"1 2"}
            """);
    assertThat(result.err()).isEmpty();
    assertThat(result.exitCode()).isZero();
    assertThat(shell.server.received()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void decompressesAFileOfAnyName(Compression compression) throws IOException {
    String value = "1".repeat(RecordBatchBuilder.COMPRESSION_THRESHOLD_BYTES);
    var builder = new RecordBatchBuilder(compression);
    builder.append(7, null, utf8(value), List.of());

    assertThat(dump("copy", bytesOf(builder, 40)).out()).contains("\"offset\":40,", value);
  }

  @ParameterizedTest
  @ValueSource(ints = {BatchFormat.LENGTH, BatchFormat.MAGIC, BatchFormat.HEADER_BYTES})
  void reportsACorruptBatchAndContinues(int corruptByte) throws IOException {
    byte[] log = threeBatches();
    int batchBytes = log.length / 3;
    log[batchBytes + corruptByte] ^= 1;

    Result result = dump(SEGMENT, log);

    assertThat(result.out().lines())
        .map(line -> line.substring(10, 12))
        .containsExactly("40", "42");
    assertThat(result.err())
        .contains(
            SEGMENT, "position " + batchBytes, batchBytes + " corrupt bytes", "offsets 41 to 41");
    assertThat(result.exitCode()).isOne();
  }

  @ParameterizedTest
  @ValueSource(longs = {7, 50, 1L << 56})
  void printsAndReportsAnIntactBatchWithAnUnexpectedOffset(long offset) throws IOException {
    byte[] log = threeBatches();
    ByteBuffer.wrap(log).putLong(log.length / 3 + BatchFormat.BASE_OFFSET, offset);

    Result result = dump(SEGMENT, log);

    assertThat(result.out()).hasLineCount(3).contains("\"offset\":" + offset + ",");
    assertThat(result.err()).contains("starts at offset " + offset + " instead of 41");
    assertThat(result.exitCode()).isOne();
  }

  @Test
  void printsAnIntactBatchBetweenACorruptAndATornOne() throws IOException {
    byte[] log = threeBatches();
    log[BatchFormat.LENGTH] ^= 1;

    Result result = dump(SEGMENT, Arrays.copyOf(log, log.length / 3 * 2 + 5));

    assertThat(result.out()).hasLineCount(1).contains("\"offset\":41,");
    assertThat(result.err()).contains("offsets 40 to 40", "offsets from 42");
  }

  @Test
  void reportsATruncatedLastBatch() throws IOException {
    byte[] log = threeBatches();

    Result result = dump(SEGMENT, Arrays.copyOf(log, log.length - 1));

    assertThat(result.out()).hasLineCount(2);
    assertThat(result.err()).contains("offsets from 42", "truncated");
    assertThat(result.exitCode()).isOne();
  }

  @Test
  void emptyFileIsIntactButOtherFilesAreNot() throws IOException {
    assertThat(dump(SEGMENT, new byte[0])).isEqualTo(new Result(0, "", ""));
    assertThat(dump("notes", "a".getBytes(UTF_8)).exitCode()).isOne();
    assertThat(dump("notes", "text ".repeat(99).getBytes(UTF_8)).exitCode()).isOne();
    assertThat(shell.run("dump", directory.resolve("none").toString()).exitCode()).isEqualTo(3);
    assertThat(shell.run("dump", directory.toString()).err()).contains("*.log");
  }

  @Test
  void namesTheMistakeIfAFileIsNoLogFile() throws IOException {
    assertThat(dump("partition.metadata", "text ".repeat(99).getBytes(UTF_8)).err())
        .contains("partition.metadata is not a log file")
        .doesNotContain("offsets");
    assertThat(shell.run("dump", "/dev/null").err()).contains("/dev/null is not a regular file");
  }

  @Test
  void idLogIsNotPrintedAsEvents() throws IOException {
    Files.createDirectory(directory.resolve("orders-0.ids"));

    Result result = dump("orders-0.ids/" + SEGMENT, threeBatches());

    assertThat(result.out()).isEmpty();
    assertThat(result.err()).contains("hashes of ids");
  }

  private Result dump(String name, byte[] content) throws IOException {
    return shell.run("dump", Files.write(directory.resolve(name), content).toString());
  }

  private static byte[] threeBatches() {
    var log = new ByteArrayOutputStream();
    for (int offset = 40; offset < 43; offset++) {
      var builder = new RecordBatchBuilder(Compression.NONE);
      builder.append(7, null, utf8("1"), List.of());
      log.writeBytes(bytesOf(builder, offset));
    }
    return log.toByteArray();
  }

  private static byte[] bytesOf(RecordBatchBuilder builder, long baseOffset) {
    ByteBuffer batch = builder.build().putLong(BatchFormat.BASE_OFFSET, baseOffset);
    byte[] bytes = new byte[batch.remaining()];
    batch.get(bytes);
    return bytes;
  }

  private static ByteBuffer utf8(String text) {
    return ByteBuffer.wrap(text.getBytes(UTF_8));
  }
}
