"""Tries new code on waiting jobs.

See "Trial replay" in spec/worker-protocol-workflows.md.

Begin with `trial`, which reads jobs from a `source` and sums them up in a `report`.
"""
