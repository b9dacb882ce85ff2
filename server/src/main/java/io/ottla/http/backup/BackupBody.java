package io.ottla.http.backup;

import io.ottla.broker.backup.ClusterBackup;
import io.ottla.http.reply.StreamBody;
import io.ottla.http.reply.StreamOutput;
import java.io.IOException;
import java.io.OutputStream;

/** A backup as the body of an answer. */
final class BackupBody implements StreamBody {
  private final ClusterBackup backup;
  private boolean whole;

  BackupBody(ClusterBackup backup) {
    this.backup = backup;
  }

  @Override
  public void writeTo(StreamOutput out) throws IOException, InterruptedException {
    whole = backup.writeTo(new Output(out));
  }

  @Override
  public boolean isWhole() {
    return whole;
  }

  @Override
  public void end() {
    backup.end();
  }

  @Override
  public void close() {
    backup.close();
  }

  /** Sends what is written in pieces, so that little is held for a slow client. */
  private static final class Output extends OutputStream {
    private static final int PIECE_BYTES = 128 * 1024;

    private final StreamOutput out;
    private int gatheredBytes;

    private Output(StreamOutput out) {
      this.out = out;
    }

    @Override
    public void write(int oneByte) throws IOException {
      write(new byte[] {(byte) oneByte}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int count) throws IOException {
      for (int at = from; at < from + count; at += PIECE_BYTES) {
        int end = Math.min(at + PIECE_BYTES, from + count);
        out.write(bytes, at, end);
        gatheredBytes += end - at;
        if (gatheredBytes >= PIECE_BYTES) {
          flush();
        }
      }
    }

    @Override
    public void flush() throws IOException {
      out.flush();
      gatheredBytes = 0;
    }
  }
}
