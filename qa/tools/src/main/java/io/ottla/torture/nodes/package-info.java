/**
 * The machines of a deployment that is attacked: networks of their own, the processes in them, and
 * what breaks between them.
 */
@NullMarked
package io.ottla.torture.nodes;

import org.jspecify.annotations.NullMarked;
