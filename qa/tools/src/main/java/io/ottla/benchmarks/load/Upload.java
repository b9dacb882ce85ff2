package io.ottla.benchmarks.load;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Uploads NDJSON in a single request with chunked transfer encoding. */
public final class Upload {
  private static final int CHUNK_BYTES = 64 * 1024;
  private static final Pattern COUNT = Pattern.compile("\"count\":([0-9]+),\"partitions\"");

  private Upload() {}

  /**
   * The result of an upload.
   *
   * @param committed the number of committed events, as reported in the response
   */
  public record UploadResult(long bodyBytes, long committed) {}

  /**
   * Sends the given number of lines and waits for the response.
   *
   * @throws IOException if the request fails or the status is not 201
   */
  public static UploadResult send(URI server, String path, UploadBody body, long lines)
      throws IOException {
    try (Socket socket = new Socket(server.getHost(), server.getPort())) {
      OutputStream out = socket.getOutputStream();
      String header =
          "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Type: application/x-ndjson\r\n"
                  .formatted(path, server.getAuthority())
              + "Transfer-Encoding: chunked\r\nConnection: close\r\n\r\n";
      out.write(header.getBytes(StandardCharsets.US_ASCII));
      long bodyBytes = 0;
      for (long remaining = lines; remaining > 0; remaining -= body.linesPerBlock()) {
        int blockBytes =
            remaining >= body.linesPerBlock()
                ? body.block().length
                : lengthOfLines(body.block(), (int) remaining);
        sendChunks(out, body.block(), blockBytes);
        bodyBytes += blockBytes;
      }
      out.write("0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      out.flush();
      return new UploadResult(bodyBytes, readCommittedCount(socket));
    }
  }

  private static void sendChunks(OutputStream out, byte[] bytes, int lengthBytes)
      throws IOException {
    for (int position = 0; position < lengthBytes; position += CHUNK_BYTES) {
      int chunkBytes = Math.min(CHUNK_BYTES, lengthBytes - position);
      out.write((Integer.toHexString(chunkBytes) + "\r\n").getBytes(StandardCharsets.US_ASCII));
      out.write(bytes, position, chunkBytes);
      out.write("\r\n".getBytes(StandardCharsets.US_ASCII));
    }
  }

  private static int lengthOfLines(byte[] bytes, int lines) {
    int position = 0;
    for (int newlines = 0; newlines < lines; position++) {
      if (bytes[position] == '\n') {
        newlines++;
      }
    }
    return position;
  }

  private static long readCommittedCount(Socket socket) throws IOException {
    var in =
        new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
    StringBuilder response = new StringBuilder();
    for (int c = in.read(); c >= 0; c = in.read()) {
      response.append((char) c);
    }
    Matcher matcher = COUNT.matcher(response);
    if (!response.toString().startsWith("HTTP/1.1 201 ") || !matcher.find()) {
      throw new IOException("unexpected response: " + response);
    }
    return Long.parseLong(matcher.group(1));
  }
}
