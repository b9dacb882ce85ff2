/** Rights: which actions a caller may do on which clusters, topics and consumer groups. */
@NullMarked
package io.ottla.access.right;

import org.jspecify.annotations.NullMarked;
