/**
 * Reads and changes a cluster's schema registry, on the caller's thread and on any node. {@link
 * SchemaPlanner} validates a change against one view of the metadata, and {@link Schemas}
 * replicates it.
 *
 * <p>A command carries the view's registry revision, and the validation setting of the subject's
 * topic. {@code SchemaRegistry} rejects it after a later deletion, change of settings or addition
 * to the same subject, and the node then plans again. Manifests use the same planner on a simulated
 * view. In the opposite order, the state machine rejects a topic that would begin to validate with
 * a subject that was just deleted.
 *
 * <p>Schemas with one id behave identically, so nothing that the normal form omits may affect a
 * value. Avro is parsed again from its normal form, and the members of a JSON Schema and the fields
 * of a Protobuf message are sorted before use. {@code CompiledSchemas} is keyed by all texts that
 * the parser reads.
 *
 * <p>Avro's normal form needs no references. In the other formats they name the versions of the
 * first registrant, so a referenced version also returns the normal form if its id has several
 * texts.
 *
 * <p>Errors are problem documents with Confluent's two members added. Both kinds of client can read
 * them.
 */
@NullMarked
package io.ottla.service.admin.schema;

import org.jspecify.annotations.NullMarked;
