"""Tries new code on waiting jobs. See "Trial replay" in docs/reference/worker-protocol.md."""
