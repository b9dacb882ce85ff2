package io.ottla.storage.catalog;

import java.sql.SQLException;

/**
 * Thrown when a file is not a catalog that this version can use. The file is then quarantined and
 * replaced with a new catalog.
 */
final class DamagedCatalogException extends SQLException {
  private static final long serialVersionUID = 1L;

  DamagedCatalogException(String message) {
    super(message);
  }
}
