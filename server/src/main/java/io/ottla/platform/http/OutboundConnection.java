package io.ottla.platform.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.CodingErrorAction;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.MessageConstraintException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.DefaultConnectionReuseStrategy;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParser;
import org.apache.hc.core5.http.impl.io.SocketHolder;
import org.apache.hc.core5.http.io.SessionInputBuffer;
import org.apache.hc.core5.http.message.LazyLaxLineParser;
import org.apache.hc.core5.http.message.MessageSupport;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.jspecify.annotations.Nullable;

/**
 * HttpCore's blocking HTTP/1.1 client on a socket that the caller connects and closes. It sends
 * exactly the given request: it adds no header, follows no redirect, decompresses nothing and
 * repeats nothing.
 *
 * <h2>Threads</h2>
 *
 * One thread may {@link #send} while another calls the other methods. Closing the socket aborts
 * both.
 *
 * <h2>Failure</h2>
 *
 * After an {@link IOException}, the connection must not carry another request. The end of the input
 * is always an {@link EOFException}, because HttpCore would take truncated headers for complete
 * ones.
 */
public final class OutboundConnection {
  /** Each header costs about 200 bytes of heap, however short it is. */
  private static final int MAX_HEADERS = 256;

  private static final Http1Config CONFIG =
      Http1Config.custom().setMaxHeaderCount(MAX_HEADERS).build();

  private final LimitedInput input;
  private final DefaultBHttpClientConnection connection;
  private @Nullable SessionInputBuffer inputBuffer;
  private boolean hasResponseBegun;

  /** Starts to use a connected socket, which is idle. */
  public OutboundConnection(Socket socket) throws IOException {
    input = new LimitedInput(socket.getInputStream());
    var holder =
        new SocketHolder(socket) {
          @Override
          protected InputStream getInputStream(Socket ignored) {
            return input;
          }
        };
    // Without an encoder, HttpCore would replace the bytes 0x80 to 0x9F in headers.
    var encoder = ISO_8859_1.newEncoder().onUnmappableCharacter(CodingErrorAction.REPLACE);
    connection =
        new DefaultBHttpClientConnection(
            CONFIG, null, encoder, null, null, null, _ -> this::parse) {
          {
            bind(holder);
          }
        };
  }

  private @Nullable ClassicHttpResponse parse(SessionInputBuffer buffer, InputStream in)
      throws IOException, HttpException {
    inputBuffer = buffer;
    return new DefaultHttpResponseParser(CONFIG, LazyLaxLineParser.INSTANCE, null)
        .parse(buffer, in);
  }

  /**
   * Writes a request, and blocks until the socket has taken all of it. If its entity fails, that
   * must close the socket first, because a chunked body is always terminated.
   *
   * @param request has a {@code Host} header, and the header that frames its body
   */
  public void send(ClassicHttpRequest request) throws IOException {
    try {
      connection.sendRequestHeader(request);
      connection.sendRequestEntity(request);
      connection.flush();
    } catch (HttpException e) {
      throw new IllegalStateException("the request's body has no valid framing", e);
    }
  }

  /**
   * Blocks for the status and headers of the final response, and skips informational ones.
   *
   * @param limitBytes the maximum size of all these together
   * @throws InvalidResponseException if the peer closes the connection too early, exceeds a limit
   *     or does not speak HTTP/1
   */
  public ClassicHttpResponse receiveHead(int limitBytes) throws IOException {
    input.remainingBytes = limitBytes;
    try {
      ClassicHttpResponse response = connection.receiveResponseHeader();
      while (response.getCode() < 200) {
        response = connection.receiveResponseHeader();
      }
      if (response.getCode() > 599) {
        throw new HttpException("invalid status");
      }
      return response;
    } catch (HttpException
        | MessageConstraintException
        | EOFException
        | IllegalArgumentException e) {
      throw new InvalidResponseException(e); // HttpCore rejects the status 000 as an argument.
    } finally {
      hasResponseBegun = input.remainingBytes < limitBytes;
    }
  }

  /** Returns whether the latest {@link #receiveHead} read any byte, even if it then failed. */
  public boolean hasResponseBegun() {
    return hasResponseBegun;
  }

  /**
   * Returns the body of the response that was just received. Do not close it, which would read it
   * to its end.
   *
   * @param limitBytes how much more may be read from the socket, including the framing
   */
  public InputStream openBody(
      ClassicHttpRequest request, ClassicHttpResponse response, long limitBytes)
      throws IOException {
    if (!MessageSupport.canResponseHaveBody(request.getMethod(), response)) {
      return InputStream.nullInputStream();
    }
    input.remainingBytes = limitBytes;
    try {
      connection.receiveResponseEntity(response);
    } catch (HttpException e) {
      throw new InvalidResponseException(e);
    }
    return response.getEntity().getContent();
  }

  /**
   * Returns whether another request may follow, once both messages are complete (RFC 9112, 9.3).
   */
  public static boolean isPersistent(ClassicHttpRequest request, ClassicHttpResponse response) {
    return DefaultConnectionReuseStrategy.INSTANCE.keepAlive(
        request, response, HttpCoreContext.create());
  }

  /** Returns whether bytes have arrived after the end of the last response. Does not block. */
  public boolean hasUnreadBytes() throws IOException {
    return (inputBuffer != null && inputBuffer.length() > 0) || input.available() > 0;
  }

  /** A response that is incomplete, malformed or too large. The message does not quote it. */
  public static final class InvalidResponseException extends IOException {
    private static final long serialVersionUID = 1;

    private InvalidResponseException(Exception cause) {
      super("the endpoint did not send a valid HTTP response", cause);
    }
  }

  /**
   * Limits the total that is read. HttpCore limits only each line and their number, and not the
   * number of informational responses.
   */
  private static final class LimitedInput extends FilterInputStream {
    private long remainingBytes;

    LimitedInput(InputStream in) {
      super(in);
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) == 1 ? one[0] & 0xff : -1;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      if (remainingBytes == 0) {
        throw new MessageConstraintException("the response is too large");
      }
      int bytesRead = in.read(buffer, offset, (int) Math.min(length, remainingBytes));
      if (bytesRead < 0) {
        throw new EOFException("the peer closed the connection");
      }
      remainingBytes -= bytesRead;
      return bytesRead;
    }
  }
}
