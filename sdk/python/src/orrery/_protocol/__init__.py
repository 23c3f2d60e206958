"""What clients and workers send to a node, and how it gets there.

Begin with `options`, which turns a job's options into a request, and `http`, which sends one.
`outbox` has the reports of an attempt and the node's verdicts on them. `failure`, `keys`, `checks`
and `task_results` define formats that are stored with jobs, which later versions must still read.
"""
