__version__ = "0.9.0"
SDK_NAME = f"orrery-python/{__version__}"
