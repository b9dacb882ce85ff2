package io.ottla.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.MethodRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.invoke.MethodType;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashMultiCollection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that our {@link ImplicitLinkedHashMultiCollection} suits the version of Kafka's library.
 */
@Tag("merge")
class KeyedCollectionTest {
  /**
   * The originals, and a class whose helpers for Kafka's own broker need them. Ottla calls none.
   */
  private static final String IGNORED_CLASSES =
      ".*/(ImplicitLinkedHash.*|ApiVersionsResponse).class";

  private record Call(String owner, String name, String descriptor) {}

  @Test
  void hasEveryMethodThatTheLibraryCalls() throws Exception {
    Path jar = Path.of(ApiKeys.class.getProtectionDomain().getCodeSource().getLocation().toURI());

    Set<Call> calls = callsOfCollections(jar);

    assertThat(calls).extracting(Call::name).contains("find", "add");
    for (Call call : calls) {
      Class<?> owner = Class.forName(call.owner().replace('/', '.'));
      assertThat(owner).isAssignableTo(ImplicitLinkedHashMultiCollection.class);
      assertThat(
              Arrays.stream(owner.getMethods())
                  .filter(method -> method.getName().equals(call.name()))
                  .map(method ->
                      MethodType.methodType(method.getReturnType(), method.getParameterTypes()))
                  .map(MethodType::toMethodDescriptorString))
          .as(call.toString())
          .contains(call.descriptor());
    }
  }

  private static Set<Call> callsOfCollections(Path jar) throws IOException {
    Set<Call> calls = new HashSet<>();
    try (var zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (!entry.getName().endsWith(".class") || entry.getName().matches(IGNORED_CLASSES)) {
          continue;
        }
        byte[] bytes = zip.getInputStream(entry).readAllBytes();
        for (PoolEntry constant : ClassFile.of().parse(bytes).constantPool()) {
          if (constant instanceof MethodRefEntry method
              && !method.name().equalsString("<init>")
              && method
                  .owner()
                  .asInternalName()
                  .matches(".*(/message/.*|ImplicitLinkedHash.*)Collection")) {
            calls.add(
                new Call(
                    method.owner().asInternalName(),
                    method.name().stringValue(),
                    method.type().stringValue()));
          }
        }
      }
    }
    return calls;
  }
}
