package io.ottla.platform.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.memory.HeapLimit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordCodecsTest {
  private static final BinaryCodec<Shape> SHAPE = RecordCodecs.of(Shape.class);

  enum Color {
    RED,
    GREEN
  }

  sealed interface Shape {}

  @Kind(1)
  record Scalars(boolean flag, short small, int medium, long large, UUID id, Color color)
      implements Shape {}

  @Kind(2)
  record Text(String text) implements Shape {}

  @Kind(3)
  record Numbers(@HeapBytes(1000) List<Integer> numbers) implements Shape {
    Numbers {
      if (numbers.contains(-1)) {
        throw new IllegalArgumentException("a number is negative");
      }
    }
  }

  @Kind(4)
  record Table(Map<Integer, Optional<Color>> colors) implements Shape {}

  @Kind(7)
  record Bytes(ByteBuffer bytes) implements Shape {}

  record Tree(List<Tree> children) {}

  record Empty() {}

  record Empties(List<Empty> elements) {}

  record Unordered(Map<Text, Long> values) {}

  record Fraction(double value) {}

  sealed interface Ambiguous {}

  @Kind(1)
  record First() implements Ambiguous {}

  @Kind(1)
  record Second() implements Ambiguous {}

  @Test
  void bytesAreAsDocumented() throws IOException {
    assertFormat(
        new Scalars(true, (short) -2, 3, 4, new UUID(5, 6), Color.GREEN),
        "01 01 fffe 00000003 0000000000000004 00000000000000050000000000000006 01");
    assertFormat(new Text(""), "02 0000");
    assertFormat(new Text("ab"), "02 0002 6162");
    assertFormat(new Text("\0é\ud800"), "02 0007 c080 c3a9 eda080");
    assertFormat(new Numbers(List.of(2, 1)), "03 00000002 00000002 00000001");
    assertFormat(new Bytes(bytes("aabbcc").position(1).asReadOnlyBuffer()), "07 00000002 bbcc");
  }

  @Test
  void mapIsWrittenInTheOrderOfItsKeys() throws IOException {
    Map<Integer, Optional<Color>> colors = new LinkedHashMap<>();
    colors.put(9, Optional.empty());
    colors.put(8, Optional.of(Color.RED));

    assertFormat(new Table(colors), "04 00000002 00000008 0100 00000009 00");
  }

  @Test
  void stringHasAtMost65535Bytes() throws IOException {
    var longest = new Text("x".repeat(65_535));

    assertThat(SHAPE.decode(ByteBuffer.wrap(SHAPE.encode(longest)))).isEqualTo(longest);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> SHAPE.encode(new Text(longest.text() + "x")));
  }

  @ParameterizedTest
  @CsvSource({
    "'', truncated",
    "05, unknown kind",
    "02 0002 61, truncated",
    "02 0001 ff, malformed string",
    "02 0000 00, trailing bytes",
    "03 ffffffff, invalid count",
    "03 7fffffff 00000001, invalid count",
    "03 00000001 ffffffff, a number is negative",
    "04 00000001 00000001 0102, unknown constant",
    "04 00000002 00000001 00 00000001 00, not ascending",
    "04 00000002 00000002 00 00000001 00, not ascending",
    "07 00000002 aa, invalid count",
    "07 80000000, invalid count"
  })
  void malformedInputIsRejected(String hex, String reason) {
    assertThatThrownBy(() -> SHAPE.decode(bytes(hex)))
        .isInstanceOf(CorruptEntryException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void countIsChargedBeforeTheElementsAreRead() throws IOException {
    new HeapLimit(2000).enforce(() -> SHAPE.decode(bytes("03 00000002 00000001 00000002")));

    assertThatThrownBy(
            () -> new HeapLimit(1999).enforce(() -> SHAPE.decode(bytes("03 00000002 ffffffff"))))
        .isInstanceOf(HeapLimit.ExceededException.class);
  }

  @ParameterizedTest
  @ValueSource(
      classes = {Tree.class, Empties.class, Unordered.class, Fraction.class, Ambiguous.class})
  void typeWithoutABoundedAndUniqueFormatIsRejected(Class<?> type) {
    assertThatIllegalArgumentException().isThrownBy(() -> RecordCodecs.of(type));
  }

  private static void assertFormat(Shape value, String hex) throws IOException {
    assertThat(ByteBuffer.wrap(SHAPE.encode(value))).isEqualTo(bytes(hex));
    assertThat(SHAPE.sizeBytes(value)).isEqualTo(bytes(hex).remaining());
    assertThat(SHAPE.decode(bytes(hex))).isEqualTo(value);
  }

  private static ByteBuffer bytes(String hex) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(hex.replace(" ", "")));
  }
}
