/**
 * The coordinator logic of consumer groups. A coordinator turns a request into records and a
 * response, and {@link io.ottla.state.group.model.GroupTable} applies the committed records. Uses
 * no clock, disk or threads; {@code service.coordinator} drives it.
 */
@NullMarked
package io.ottla.state.group;

import org.jspecify.annotations.NullMarked;
