"""Seeded scenarios, which must go on Orrery as they go with Redis as the broker."""
