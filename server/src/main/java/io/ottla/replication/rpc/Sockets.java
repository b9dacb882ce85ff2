package io.ottla.replication.rpc;

import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.nio.channels.ClosedChannelException;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;

/** Configures, reads, writes and closes the sockets between nodes. Stateless. */
final class Sockets {
  /** TCP keepalive settings that detect a dead peer in about twenty seconds. */
  private static final Map<SocketOption<Integer>, Integer> KEEPALIVE_OPTIONS =
      Map.of(
          ExtendedSocketOptions.TCP_KEEPIDLE, 10,
          ExtendedSocketOptions.TCP_KEEPINTERVAL, 3,
          ExtendedSocketOptions.TCP_KEEPCOUNT, 3);

  /** A channel copies each read or write through a native buffer of its size. */
  private static final int MAX_TRANSFER_BYTES = 128 * 1024;

  private Sockets() {}

  /** Returns a socket's input, which fails in the same way whether or not it has a channel. */
  static InputStream input(Socket socket) throws IOException {
    return new FilterInputStream(socket.getInputStream()) {
      @Override
      public int read(byte[] target, int start, int length) throws IOException {
        try {
          return in.read(target, start, Math.min(length, MAX_TRANSFER_BYTES));
        } catch (IOException e) {
          throw asSocketFailure(e);
        }
      }
    };
  }

  /** The counterpart of {@link #input}. */
  static OutputStream output(Socket socket) throws IOException {
    return new FilterOutputStream(socket.getOutputStream()) {
      @Override
      public void write(byte[] source, int start, int length) throws IOException {
        try {
          for (int done = 0; done < length; done += MAX_TRANSFER_BYTES) {
            out.write(source, start + done, Math.min(length - done, MAX_TRANSFER_BYTES));
          }
        } catch (IOException e) {
          throw asSocketFailure(e);
        }
      }
    };
  }

  private static IOException asSocketFailure(IOException failure) {
    if (failure instanceof ClosedChannelException) {
      return new SocketException("Socket closed", failure);
    }
    return failure.getClass() == IOException.class
        ? new SocketException(failure.getMessage(), failure)
        : failure;
  }

  static void configure(Socket socket) throws IOException {
    socket.setTcpNoDelay(true);
    socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    for (Map.Entry<SocketOption<Integer>, Integer> option : KEEPALIVE_OPTIONS.entrySet()) {
      if (socket.supportedOptions().contains(option.getKey())) {
        socket.setOption(option.getKey(), option.getValue());
      }
    }
  }

  static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is closed regardless.
    }
  }
}
