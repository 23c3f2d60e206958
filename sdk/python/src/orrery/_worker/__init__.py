"""The worker, which takes attempts from a node, has them run, and sends their reports.

Begin with `worker`, which starts and stops a `session`. That polls and reports through a
`connection`, while `heartbeat` keeps its leases from another process. Attempts run in the threads
of `_handler.runners`, or with `processes` in a `child`.
"""
