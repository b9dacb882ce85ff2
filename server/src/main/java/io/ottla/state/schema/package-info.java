/**
 * The replicated state of a cluster's schema registry, which is part of its metadata. Schemas are
 * opaque text here, so upgrading a parser cannot make replicas diverge. All types are immutable.
 * Start reading at {@link SchemaRegistry}.
 */
@NullMarked
package io.ottla.state.schema;

import org.jspecify.annotations.NullMarked;
