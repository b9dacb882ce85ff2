package io.ottla.http.routing;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.metadata.Names;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/**
 * One request. Used by its own thread.
 *
 * @param pathParameters the decoded parts of the path for which the route has {@code {…}}
 * @param query the decoded parameters of the query
 * @param body the array whose {@code [0, bodyLengthBytes)} are the body; empty if the handler reads
 *     the body itself
 * @param memory the memory that the request holds beside its body
 * @param principal who sends the request; anybody if the server or the route asks for no
 *     credentials
 * @param caller the client that waits for the answer; not to be used by a handler that reads the
 *     body itself
 * @param streams asked before the answer becomes a stream
 * @param address gives the client's IP address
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
    WaitingClient caller,
    StreamLimit streams,
    Supplier<Optional<String>> address) {

  /** Creates a request that may hold any memory, and whose client waits whatever happens. */
  public Request(
      List<String> pathParameters,
      Map<String, String> query,
      RequestHeaders headers,
      byte[] body,
      int bodyLengthBytes) {
    this(
        pathParameters,
        query,
        headers,
        body,
        bodyLengthBytes,
        RequestMemory.unbounded(),
        Principal.ANONYMOUS,
        WaitingClient.ALWAYS_CONNECTED,
        StreamLimit.NONE,
        Optional::empty);
  }

  /** Returns the path's parameter with index {@code n}. */
  public String pathParameter(int n) {
    return pathParameters.get(n);
  }

  /**
   * Returns that parameter as a number; empty unless it is 1 to {@code mostDigits} digits, at most
   * 18.
   */
  public OptionalLong pathNumber(int n, int mostDigits) {
    String text = pathParameter(n);
    boolean isNumber =
        !text.isEmpty()
            && text.length() <= mostDigits
            && text.chars().allMatch(c -> c >= '0' && c <= '9');
    return isNumber ? OptionalLong.of(Long.parseLong(text)) : OptionalLong.empty();
  }

  /** The rights of the caller, which use cases take as an argument. */
  public Permissions rights() {
    return principal.permissions();
  }

  /** Returns the sender as a member of a group: its field {@code client_id}, and its address. */
  public MemberClient memberClient(Fields fields) throws InvalidJsonException {
    Optional<String> id = fields.text("client_id");
    if (id.isPresent() && !Names.isLabel(id.get())) {
      throw fields.invalid("client_id", "must have 1 to 249 printable characters");
    }
    return new MemberClient(id, address.get());
  }

  /** The {@code Accept} header; empty if there is none. */
  public String accept() {
    return headers.list("Accept");
  }

  /** The {@code Last-Event-ID} header; empty if there is none. */
  public String lastEventId() {
    return headers.first("Last-Event-ID").orElse("");
  }

  /** Returns the fields of the query and the body. {@code known} are the names that may occur. */
  public Fields fields(Set<String> known) throws InvalidJsonException {
    return fields(KnownFields.of(known));
  }

  /** Returns the fields of the query and the body. */
  public Fields fields(KnownFields known) throws InvalidJsonException {
    return Fields.read(query, body, bodyLengthBytes, known);
  }

  /** Returns the fields of the query alone. */
  public Fields queryFields(KnownFields known) throws InvalidJsonException {
    return Fields.read(query, body, 0, known);
  }

  /**
   * The memory that one request holds beside its body. It is given back when the request is
   * answered. Thread-safe.
   *
   * @param request the memory for the objects that are made of its body
   * @param answer the memory for the answer to its client
   */
  public record RequestMemory(MemoryReservation request, MemoryReservation answer)
      implements AutoCloseable {
    /** Returns memory without a limit, for a request that is alone. */
    public static RequestMemory unbounded() {
      return new RequestMemory(MemoryReservation.unbounded(), MemoryReservation.unbounded());
    }

    @Override
    public void close() {
      request.close();
      answer.close();
    }
  }
}
