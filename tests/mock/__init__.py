"""Mock model servers; see docs/test-servers.md."""
