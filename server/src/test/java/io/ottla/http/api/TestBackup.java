package io.ottla.http.api;

import io.ottla.service.admin.backup.BackupSelector;
import io.ottla.storage.bucket.BucketUrl;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** A one-off backup in a directory. */
record TestBackup(Path directory) {
  /** Backs up a cluster to a new subdirectory of {@code parent}. */
  static TestBackup create(Api api, String cluster, Path parent) throws IOException {
    var backup = new TestBackup(Files.createTempDirectory(parent, "backup"));
    backup.addRestorePoint(api, cluster);
    return backup;
  }

  /** Backs up the cluster again, and returns the time of the new restore point. */
  String addRestorePoint(Api api, String cluster) {
    return api.post("/cluster/" + cluster + "/backup?to=" + url(), "{}")
        .ok(200)
        .get("time")
        .asString();
  }

  /** Sends {@code POST /restore} with the given query parameters. */
  Api.Response restore(Api api, String query) {
    return api.restore("from=" + url() + "&" + query, "{}");
  }

  BackupSelector selector() {
    return new BackupSelector(
        Optional.of(new BucketUrl.Directory(directory)), Optional.empty(), Optional.empty(), false);
  }

  private String url() {
    return URLEncoder.encode(directory.toString(), StandardCharsets.UTF_8);
  }
}
