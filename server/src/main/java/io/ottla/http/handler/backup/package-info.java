/**
 * Routes that stream a backup of a cluster and restore topics from a backup. They only adapt HTTP
 * requests and bodies to the backup services.
 */
@NullMarked
package io.ottla.http.handler.backup;

import org.jspecify.annotations.NullMarked;
