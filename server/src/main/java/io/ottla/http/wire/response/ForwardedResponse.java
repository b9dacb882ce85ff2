package io.ottla.http.wire.response;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.Set;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.http.HttpParser;
import org.eclipse.jetty.http.HttpVersion;
import org.jspecify.annotations.Nullable;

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

  private final InputStream in;
  private final HttpParser parser = new HttpParser(new Events(), MAX_HEADER_BYTES);
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final ByteBuffer received = ByteBuffer.wrap(buffer, 0, 0);
  private final HttpFields.Mutable headers = HttpFields.build();
  private int status;
  private boolean closesConnection;
  private boolean hasHeaders;
  private boolean complete;
  private @Nullable ByteBuffer part;
  private @Nullable IOException failure;

  /**
   * Blocks until the status line and headers have been read.
   *
   * @param isHead whether the request was a HEAD, whose response has no body
   */
  public ForwardedResponse(InputStream in, boolean isHead) throws IOException {
    this.in = in;
    parser.setHeaderCacheSize(0);
    parser.setHeaderCacheCaseSensitive(true);
    parser.setHeadResponse(isHead);
    while (!hasHeaders) {
      parseNext();
    }
  }

  /** Parses up to the next event, or else blocks until more bytes have arrived. */
  private void parseNext() throws IOException {
    boolean hasEvent = parser.parseNext(received);
    if (failure != null) {
      throw failure;
    }
    if (!hasEvent && !received.hasRemaining()) {
      int bytesRead = in.read(buffer);
      if (bytesRead < 0) {
        throw new EOFException("upstream node closed the connection before the response ended");
      }
      received.limit(bytesRead).position(0);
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
    boolean isStream = parser.isChunking();
    writer.setHeaders(status, headers);
    if (isStream) {
      writer.beginStream();
    } else if (!headers.contains(HttpHeader.CONTENT_LENGTH)) {
      writer.sendHeaders();
    }
    try {
      while (!complete) {
        parseNext();
        if (part != null) {
          writer.write(part, false);
          part = null;
        }
      }
    } catch (IOException e) {
      // A node ends an unbounded stream by closing the connection.
    }
    if (isStream) {
      writer.endStream(complete);
    } else if (complete) {
      writer.write(ByteBuffer.allocate(0), true);
    }
    return complete && !closesConnection;
  }

  /** Receives what the parser finds. Returning true makes the parser pause. */
  private final class Events implements HttpParser.ResponseHandler {
    @Override
    public void startResponse(HttpVersion version, int responseStatus, String reason) {
      status = responseStatus;
    }

    @Override
    public void parsedHeader(HttpField field) {
      if (field.getHeader() == HttpHeader.CONNECTION) {
        closesConnection |= field.contains(HttpHeaderValue.CLOSE.asString());
      }
      if (!OWN_HEADERS.contains(field.getHeader())) {
        headers.add(field);
      }
    }

    @Override
    public boolean headerComplete() {
      hasHeaders = true;
      return true;
    }

    @Override
    public boolean content(ByteBuffer content) {
      part = content;
      return true;
    }

    @Override
    public boolean contentComplete() {
      return false;
    }

    @Override
    public boolean messageComplete() {
      complete = true;
      return true;
    }

    @Override
    public void earlyEOF() {
      failure = new EOFException("upstream response is truncated");
    }

    @Override
    public void badMessage(HttpException cause) {
      failure = new IOException("invalid upstream response: " + cause.getReason());
    }
  }
}
