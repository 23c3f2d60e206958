"""An application whose worker the tests start with `orrery-worker`."""
