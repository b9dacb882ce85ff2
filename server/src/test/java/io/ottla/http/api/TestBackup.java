package io.ottla.http.api;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** A one-off backup in a directory. */
record TestBackup(Path directory) {
  /** Backs up a cluster to a new subdirectory of {@code parent}. */
  static TestBackup create(Api api, String cluster, Path parent) throws IOException {
    var backup = new TestBackup(Files.createTempDirectory(parent, "backup"));
    api.post("/cluster/" + cluster + "/backup?to=" + backup.url(), "{}").ok(200);
    return backup;
  }

  /** Sends {@code POST /restore} with the given query parameters. */
  Api.Response restore(Api api, String query) {
    return api.post("/restore?from=" + url() + "&" + query, "{}");
  }

  private String url() {
    return URLEncoder.encode(directory.toString(), StandardCharsets.UTF_8);
  }
}
