/**
 * The numbers that operators watch. They are read when somebody asks for them, from state that is
 * in memory anyway. No read waits for a lock that a request, an apply or a disk may hold.
 */
@NullMarked
package io.ottla.service.monitoring;

import org.jspecify.annotations.NullMarked;
