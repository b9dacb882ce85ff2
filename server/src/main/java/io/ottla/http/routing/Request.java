package io.ottla.http.routing;

import com.google.common.collect.Maps;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.KnownFields;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.metadata.Names;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/**
 * An HTTP request as passed to a handler. Confined to the request's thread.
 *
 * @param pathParameters the decoded path segments that match the route's {@code {…}} placeholders
 * @param query the decoded query parameters
 * @param body contains the body in {@code [0, bodyLengthBytes)}; empty for streaming handlers
 * @param memory the request's memory reservations, excluding the body
 * @param principal the authenticated sender; {@link Principal#ANONYMOUS} if the server or route
 *     ignores credentials
 * @param client detects a client disconnect; must not be used by streaming handlers
 * @param streamLimit must be called before responding with an event stream
 * @param address supplies the client's IP address
 * @param quota the principal's rate limits
 */
@SuppressWarnings("ArrayRecordComponent")
public record Request(
    List<String> pathParameters,
    Map<String, String> query,
    RequestHeaders headers,
    byte[] body,
    int bodyLengthBytes,
    RequestMemory memory,
    Principal principal,
    WaitingClient client,
    StreamLimit streamLimit,
    Supplier<Optional<String>> address,
    QuotaTracker quota) {
  private static final String PATH_NAME = "path_name";

  /**
   * Takes the name that the path has as {@code -} from {@code path_name}, because a path cannot
   * hold every stored name.
   */
  public Request {
    String name = query.get(PATH_NAME);
    if (name != null && pathParameters.contains("-")) {
      pathParameters = new ArrayList<>(pathParameters);
      pathParameters.set(pathParameters.indexOf("-"), name);
      query = Maps.filterKeys(query, key -> !key.equals(PATH_NAME));
    }
  }

  /**
   * Returns the {@code cluster} field of a list. It is ignored for a principal that may describe
   * nothing, so that the list is empty whichever clusters exist.
   */
  public Optional<String> listedCluster(Fields fields) {
    return fields.text("cluster").filter(_ -> permissions().allows(Action.DESCRIBE));
  }

  /** Returns the path parameter at the given zero-based index. */
  public String pathParameter(int index) {
    return pathParameters.get(index);
  }

  /**
   * Returns a path parameter as a number, or empty unless it consists of 1 to {@code maxDigits}
   * digits.
   *
   * @param maxDigits at most 18
   */
  public OptionalLong pathNumber(int index, int maxDigits) {
    String text = pathParameter(index);
    boolean isNumber =
        !text.isEmpty()
            && text.length() <= maxDigits
            && text.chars().allMatch(c -> c >= '0' && c <= '9');
    return isNumber ? OptionalLong.of(Long.parseLong(text)) : OptionalLong.empty();
  }

  /** Returns the principal's permissions, to be passed to services. */
  public Permissions permissions() {
    return principal.permissions();
  }

  /** Returns the sender's {@code client_id} and address, which describe it as a group member. */
  public MemberClient memberClient(Fields fields) {
    Optional<String> id = fields.text("client_id");
    if (id.isPresent() && !Names.isLabel(id.get())) {
      throw fields.invalid("client_id", "must have 1 to 249 printable characters");
    }
    return new MemberClient(id, address.get());
  }

  /** Returns the {@code Accept} header, or an empty string if it is absent. */
  public String accept() {
    return headers.list("Accept");
  }

  /** Returns the {@code Last-Event-ID} header, or an empty string if it is absent. */
  public String lastEventId() {
    return headers.first("Last-Event-ID").orElse("");
  }

  /**
   * Parses the fields of the query string and the JSON body, rejecting names that are not in {@code
   * knownFields}.
   */
  public Fields fields(Set<String> knownFields) {
    return fields(KnownFields.of(knownFields));
  }

  /** Parses the fields of the query string and the JSON body, rejecting unknown names. */
  public Fields fields(KnownFields knownFields) {
    return Fields.read(query, body, bodyLengthBytes, knownFields, memory.request());
  }

  /** Parses the fields of the JSON body only, rejecting unknown names. */
  public Fields bodyFields(KnownFields knownFields) {
    return Fields.read(Map.of(), body, bodyLengthBytes, knownFields, memory.request());
  }

  /** Parses the fields of the query string only, rejecting unknown names. */
  public Fields queryFields(KnownFields knownFields) {
    return Fields.ofUntyped(query, knownFields);
  }

  /**
   * The memory reserved by a request in addition to its body. Released after the response is sent.
   * Thread-safe.
   *
   * @param request the reservation for objects parsed from the body
   * @param response the reservation for the response
   */
  public record RequestMemory(MemoryReservation request, MemoryReservation response) {}
}
