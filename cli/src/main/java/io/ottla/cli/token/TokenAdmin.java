package io.ottla.cli.token;

import io.ottla.client.admin.NewToken;
import io.ottla.client.admin.TokenDescription;
import java.io.IOException;
import java.util.List;

/** Creates, lists and revokes tokens, either on a server or in a token file. Not thread-safe. */
interface TokenAdmin extends AutoCloseable {
  TokenDescription create(NewToken newToken) throws IOException;

  List<TokenDescription> list() throws IOException;

  void revoke(String name, boolean isForced) throws IOException;

  @Override
  void close();
}
