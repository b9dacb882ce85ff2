"""The version of this package. pyproject.toml reads it from here."""

VERSION = "1.0.0"
