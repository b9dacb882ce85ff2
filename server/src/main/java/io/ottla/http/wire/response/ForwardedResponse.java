package io.ottla.http.wire.response;

import io.ottla.platform.http.OutboundConnection;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.Set;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;

/**
 * Another node's HTTP/1.1 response to a forwarded request, copied to the client as it arrives. Used
 * once, by the request's thread.
 */
public final class ForwardedResponse {
  /**
   * The response header by which a node reports that it is not the leader and did not process the
   * request.
   */
  public static final String NOT_LEADER_HEADER = "Ottla-Not-Leader";

  /** The maximum size of the headers of any response. */
  public static final int MAX_HEADER_BYTES = 64 * 1024;

  private static final int BUFFER_BYTES = 16 * 1024;
  private static final String NODE_HEADER = "Ottla-Node";

  /** The headers that this node sets itself. */
  private static final Set<HttpHeader> OWN_HEADERS =
      EnumSet.of(HttpHeader.CONNECTION, HttpHeader.TRANSFER_ENCODING, HttpHeader.DATE);

  private final OutboundConnection connection;
  private final ClassicHttpRequest request;
  private final ClassicHttpResponse response;
  private final HttpFields.Mutable headers = HttpFields.build();

  /** Blocks until the status line and headers of the response to a request have been read. */
  public ForwardedResponse(OutboundConnection connection, ClassicHttpRequest request)
      throws IOException {
    this.connection = connection;
    this.request = request;
    this.response = connection.receiveHead(MAX_HEADER_BYTES);
    for (Header header : response.getHeaders()) {
      var field = new HttpField(header.getName(), header.getValue());
      if (!OWN_HEADERS.contains(field.getHeader())) {
        headers.add(field);
      }
    }
  }

  /** Returns whether the node left the request unprocessed because it is not the leader. */
  public boolean isNotLeader() {
    return headers.contains(NOT_LEADER_HEADER);
  }

  /**
   * Adds the {@code Ottla-Node} header, so that the client can send later requests directly to that
   * node.
   */
  public void addNodeHeader(String url) {
    if (!headers.contains(NODE_HEADER)) { // keep a header that the upstream node has set
      headers.add(NODE_HEADER, url);
    }
  }

  /**
   * Copies the response to the client. If it is truncated, the client's response is too.
   *
   * @return whether the connection to the node can carry another request
   */
  public boolean copyTo(ReplyWriter writer) {
    boolean isStream = response.containsHeader(HttpHeader.TRANSFER_ENCODING.asString());
    writer.setHeaders(response.getCode(), headers);
    if (isStream) {
      writer.beginStream();
    } else if (!headers.contains(HttpHeader.CONTENT_LENGTH)) {
      writer.sendHeaders();
    }
    boolean isComplete = copyBody(writer);
    if (isStream) {
      writer.endStream(isComplete);
    } else if (isComplete) {
      writer.write(ByteBuffer.allocate(0), true);
    }
    return isComplete && OutboundConnection.isPersistent(request, response);
  }

  /** Writes each part as it arrives, and returns whether the body is complete. */
  private boolean copyBody(ReplyWriter writer) {
    long lengthBytes = headers.getLongField(HttpHeader.CONTENT_LENGTH);
    byte[] buffer =
        new byte[lengthBytes < 0 ? BUFFER_BYTES : Math.clamp(lengthBytes, 1, BUFFER_BYTES)];
    try {
      InputStream body = connection.openBody(request, response, Long.MAX_VALUE);
      for (int bytesRead = body.read(buffer); bytesRead >= 0; bytesRead = body.read(buffer)) {
        writer.write(ByteBuffer.wrap(buffer, 0, bytesRead), false);
      }
      return true;
    } catch (IOException e) {
      return false; // A node ends an unbounded stream by closing the connection.
    }
  }
}
