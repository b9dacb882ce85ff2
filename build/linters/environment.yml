# The tools with which qa/checks/new-scripts checks Python, and the typed libraries that the checked files import.
# Python is the oldest version that the client library supports.
channels: [conda-forge]
dependencies:
  - python=3.11
  - mypy=2.3.0
  - ruff=0.16.9
  - aiohttp
  - pandas-stubs
  - python-confluent-kafka
