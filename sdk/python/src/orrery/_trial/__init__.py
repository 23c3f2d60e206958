"""Tries new code on waiting jobs. See "Trial replay" in docs/worker-protocol.md."""
