"""The clients, which submit, read and change jobs.

Begin with `calls`: each call is a generator that yields requests and decides what to repeat.
`sync_client` and `async_client` drive those generators. `batcher` and `end_watcher` combine the
requests of concurrent callers. `transaction` submits through the application's database instead.
"""
