package io.ottla.http.node;

import io.ottla.broker.administer.NodeDescription;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** {@code GET /node}: the nodes of the deployment, as the node that is asked sees them. */
public final class GetNodes implements RequestHandler {
  private final Supplier<List<NodeDescription>> nodes;

  public GetNodes(Supplier<List<NodeDescription>> nodes) {
    this.nodes = nodes;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.json(200, json(nodes.get()));
  }

  static JsonBuffer json(List<NodeDescription> nodes) {
    JsonBuffer out = new JsonBuffer(256).raw("{\"nodes\":[");
    String comma = "";
    for (NodeDescription node : nodes) {
      out.raw(comma).raw("{\"id\":").number(node.id());
      out.raw(",\"url\":").string(node.url());
      out.raw(",\"state\":").string(node.isUp() ? "up" : "unreachable");
      out.raw(node.isLeading() ? ",\"leading\":true" : ",\"leading\":false");
      out.raw(node.isAsked() ? ",\"asked\":true}" : ",\"asked\":false}");
      comma = ",";
    }
    return out.raw("]}");
  }
}
