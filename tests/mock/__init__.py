"""Mock model servers; see docs/dev/test-servers.md."""
