package io.ottla.storage.catalog;

import java.sql.SQLException;

/**
 * Signals that the file cannot be a catalog of this program. The file is then moved away, and a new
 * catalog is created.
 */
final class DamagedCatalogException extends SQLException {
  private static final long serialVersionUID = 1L;

  DamagedCatalogException(String fact) {
    super(fact);
  }
}
