/**
 * Reads and changes a cluster's schema registry, on the caller's thread and on any node. {@link
 * SchemaPlanner} validates a change against one view of the metadata, and {@link Schemas}
 * replicates it.
 */
@NullMarked
package io.ottla.service.admin.schema;

import org.jspecify.annotations.NullMarked;
