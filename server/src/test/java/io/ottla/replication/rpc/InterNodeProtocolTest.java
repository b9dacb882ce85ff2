package io.ottla.replication.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.node.reassignment.FileTransferService;
import io.ottla.platform.json.JsonSamples;
import io.ottla.platform.time.ClockReading;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.type.TypeFactory;

/**
 * Pins the inter-node protocol. A changed line in the golden file breaks rolling upgrades unless it
 * follows the compatibility rules in {@code docs/internals/formats.md}.
 */
class InterNodeProtocolTest {
  private static final String LEADER_RPC = "io.ottla.cluster.node.forwarding.LeaderRpc";

  /** The classes whose non-private constants are frame kinds, status codes or versions. */
  private static final List<String> BINARY_PROTOCOL_CLASSES =
      List.of(
          Hello.class.getName(),
          Frame.class.getName(),
          LEADER_RPC,
          "io.ottla.cluster.node.membership.NodeRpc",
          "io.ottla.replication.remote.BrokerRpc",
          "io.ottla.replication.remote.RemoteReplicaSource",
          FileTransferService.class.getName());

  private final Golden golden = Golden.named("inter-node-protocol");
  private final Set<Class<?>> reachableTypes = new HashSet<>();

  /** Stands in for a request whose response has the given type. */
  private record StubRequest(Class<?> type) implements RpcRequest<Object> {
    @Override
    public JavaType responseType(TypeFactory types) {
      return types.constructType(type);
    }
  }

  @Test
  void everyMessageRoundTripsAndMatchesItsGoldenSample() throws Exception {
    for (String name : BINARY_PROTOCOL_CLASSES) {
      addNumericIds(Class.forName(name));
    }
    Map<String, Class<?>> requests = new TreeMap<>();
    for (Class<?> type : JsonSamples.serverClasses()) {
      if (RpcRequest.class.isAssignableFrom(type) && !type.isInterface()) {
        assertThat(requests.put(RpcCodec.typeId(type), type))
            .as("same type id as %s", type)
            .isNull();
      }
    }
    for (Class<?> type : requests.values()) {
      addCall((RpcRequest<?>) JsonSamples.sample(type));
    }
    var rules = (QueueRules) JsonSamples.sample(QueueRules.class);
    for (Class<?> type : QueueQuery.class.getPermittedSubclasses()) {
      addCall(
          new LeaderQuery.QueuePartitionsQuery<>(
              List.of(), rules, new ClockReading(1, 2), (QueueQuery<?>) JsonSamples.sample(type)));
    }
    for (Class<?> type : Class.forName(LEADER_RPC).getDeclaredClasses()) {
      JsonSamples.collectReachable(JsonSamples.TYPES.constructType(type), reachableTypes);
      golden.add("proposal response", roundTrip(new StubRequest(type), JsonSamples.sample(type)));
    }
    addCasesAndConstants();
    golden.verify();
  }

  private void addNumericIds(Class<?> type) throws ReflectiveOperationException {
    List<String> lines = new ArrayList<>();
    for (Field field : type.getDeclaredFields()) {
      if (field.getType() != int.class && field.getType() != byte.class) {
        continue;
      }
      field.setAccessible(true);
      if (type.isEnum()) {
        for (Object constant : type.getEnumConstants()) {
          lines.add(constant + " = " + field.get(constant));
        }
      } else if (Modifier.isStatic(field.getModifiers())
          && !Modifier.isPrivate(field.getModifiers())) {
        lines.add(field.getName() + " = " + field.get(null));
      }
    }
    golden.add("constants of " + type.getSimpleName(), String.join("\n", lines));
  }

  private void addCall(RpcRequest<?> request) throws IOException, ReflectiveOperationException {
    JavaType responseType = request.responseType(JsonSamples.TYPES);
    JsonSamples.collectReachable(
        JsonSamples.TYPES.constructType(request.getClass()), reachableTypes);
    JsonSamples.collectReachable(responseType, reachableTypes);
    ByteBuffer encoded = ByteBuffer.wrap(RpcCodec.encodeRequest(request));
    String typeId = RpcCodec.decodeTypeId(encoded);
    assertThat(RpcCodec.decodeRequest(request.getClass(), encoded.duplicate())).isEqualTo(request);
    golden.add(
        typeId,
        "> "
            + toPrintableText(encoded)
            + "\n< "
            + roundTrip(request, JsonSamples.sample(responseType)));
  }

  private void addCasesAndConstants() throws IOException, ReflectiveOperationException {
    for (Class<?> type :
        reachableTypes.stream().sorted(Comparator.comparing(Class::getName)).toList()) {
      List<String> lines = new ArrayList<>();
      if (type.isEnum()) {
        for (Object constant : type.getEnumConstants()) {
          lines.add(roundTrip(new StubRequest(type), constant));
        }
      } else if (type.isInterface() && type.isSealed()) {
        for (Class<?> subtype : type.getPermittedSubclasses()) {
          assertThat(subtype).hasAnnotation(JsonTypeName.class);
          lines.add(roundTrip(new StubRequest(type), JsonSamples.sample(subtype)));
        }
      }
      if (!lines.isEmpty()) {
        golden.add("cases of " + type.getSimpleName(), String.join("\n", lines));
      }
    }
  }

  private static String roundTrip(RpcRequest<?> request, Object response) throws IOException {
    byte[] encoded = RpcCodec.encodeResponse(request, response);
    Object decoded = RpcCodec.decodeResponse(request, ByteBuffer.wrap(encoded));
    assertThat(RpcCodec.encodeResponse(request, decoded)).isEqualTo(encoded);
    if (!(response instanceof GroupTable
        || response instanceof GroupTable.Page)) { // GroupTable does not implement equals().
      assertThat(decoded).isEqualTo(response);
    }
    return toPrintableText(ByteBuffer.wrap(encoded));
  }

  /** Returns the JSON and buffers of a value. {@link RpcCodecTest} pins the headers. */
  private static String toPrintableText(ByteBuffer value) {
    StringBuilder text = new StringBuilder();
    for (int i = value.position() + Integer.BYTES; i < value.limit(); i++) {
      byte octet = value.get(i);
      text.append(octet >= ' ' ? Character.toString(octet) : "\\x%02x".formatted(octet));
    }
    return text.toString();
  }
}
