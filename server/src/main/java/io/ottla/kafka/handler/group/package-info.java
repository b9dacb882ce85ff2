/**
 * Consumer groups: joining, committing, and what tools see of groups. Each class answers the
 * requests of one API.
 */
@NullMarked
package io.ottla.kafka.handler.group;

import org.jspecify.annotations.NullMarked;
