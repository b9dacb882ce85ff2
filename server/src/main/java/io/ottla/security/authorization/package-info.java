/** Rights: which actions a caller may do on which clusters, topics and consumer groups. */
@NullMarked
package io.ottla.security.authorization;

import org.jspecify.annotations.NullMarked;
