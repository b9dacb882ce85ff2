/**
 * Routes that list, create, restore and delete backups. They block the request's thread until the
 * operation ends.
 */
@NullMarked
package io.ottla.http.handler.backup;

import org.jspecify.annotations.NullMarked;
