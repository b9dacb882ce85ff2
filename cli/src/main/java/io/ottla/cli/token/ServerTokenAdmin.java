package io.ottla.cli.token;

import io.ottla.client.admin.NewToken;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.TokenDescription;
import io.ottla.client.wire.Transport;
import java.util.List;

/** Manages tokens through the HTTP API of a running server. Not thread-safe. */
final class ServerTokenAdmin implements TokenAdmin {
  private final OttlaAdmin admin;

  ServerTokenAdmin(Transport transport) {
    this.admin = OttlaAdmin.using(transport);
  }

  @Override
  public TokenDescription create(NewToken newToken) {
    return admin.createToken(newToken);
  }

  @Override
  public List<TokenDescription> list() {
    return admin.listTokens();
  }

  @Override
  public void revoke(String name, boolean isForced) {
    admin.revokeToken(name, isForced);
  }

  @Override
  public void close() {
    admin.close();
  }
}
