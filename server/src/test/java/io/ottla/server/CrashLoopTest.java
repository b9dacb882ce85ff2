package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.FreePorts;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.server.config.TestConfigurations;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the count of abnormal exits, and the setting to which it points. */
class CrashLoopTest {
  private static final String COUNT_FILE = ".abnormal-exits";

  @TempDir private Path directory;

  @Test
  void thirdAbnormalExitPointsToSafeMode() {
    start();
    start();

    assertThat(new CrashCounter(new SystemDisk(), directory).beforeOpening()).isEmpty();
    assertThat(new CrashCounter(new SystemDisk(), directory).beforeOpening().orElseThrow())
        .contains("exits=3", "--safe-mode", "docs/operations/troubleshooting.md");
  }

  @Test
  void longRunAndRequestedStopResetTheCount() throws IOException {
    Path file = Files.writeString(directory.resolve(COUNT_FILE), "1");
    CrashCounter counter = start();
    assertThat(file).hasContent("2");

    counter.onStable();
    assertThat(file).hasContent("1");

    counter.onRequestedStop();
    assertThat(file).doesNotExist();
  }

  @Test
  void refusedStartLeavesTheCountAsItWas() throws IOException {
    start().onRefusedStart();
    assertThat(directory).isEmptyDirectory();

    start();
    start().onRefusedStart();
    assertThat(directory.resolve(COUNT_FILE)).hasContent("1");
  }

  @Test
  void malformedCountDoesNotPreventTheStart() throws IOException {
    Path file = Files.writeString(directory.resolve(COUNT_FILE), "99999999999999999999");

    start();

    assertThat(file).hasContent("1");
  }

  @Test
  @Tag("merge")
  void refusedDirectoryGetsNoCount() throws IOException {
    Files.writeString(directory.resolve("deployment.json"), "not ours");

    assertThatThrownBy(() -> open("--kafka-port=off")).isInstanceOf(IOException.class);

    assertThat(directory.resolve(COUNT_FILE)).doesNotExist();
  }

  @Test
  @Tag("merge")
  void safeModeAnswersKafkaClientsExceptForEvents() throws Exception {
    int port = FreePorts.find(1).getFirst();
    Wiring wiring = open("--dev", "--safe-mode", "--kafka-port=" + port);
    try {
      await().until(wiring::reasonsNotReady, List::isEmpty);

      assertThat(directory.resolve(COUNT_FILE)).hasContent("1");
      assertThat(isAnswered(port, new MetadataRequestData())).isTrue();
      assertThat(isAnswered(port, new ProduceRequestData().setAcks((short) 1))).isFalse();
      assertThat(isAnswered(port, new FetchRequestData())).isFalse();
    } finally {
      wiring.close();
    }
  }

  private static boolean isAnswered(int port, ApiMessage request) throws IOException {
    short version = 9;
    var header = new RequestHeader(ApiKeys.forId(request.apiKey()), version, "test", 1);
    ByteBuffer frame =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, version);
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) HangTimeout.DURATION.toMillis());
      Channels.newChannel(socket.getOutputStream())
          .write(
              ByteBuffer.allocate(4 + frame.remaining())
                  .putInt(frame.remaining())
                  .put(frame)
                  .flip());
      return socket.getInputStream().read() >= 0;
    }
  }

  private CrashCounter start() {
    var counter = new CrashCounter(new SystemDisk(), directory);
    assertThat(counter.beforeOpening()).isEmpty();
    return counter;
  }

  private Wiring open(String... flags) throws Exception {
    String[] all =
        Stream.concat(Stream.of("--port=0", "--data-dir=" + directory), Stream.of(flags))
            .toArray(String[]::new);
    return Wiring.open(TestConfigurations.of(all), _ -> {}, () -> false);
  }
}
