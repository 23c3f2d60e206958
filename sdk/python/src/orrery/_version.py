__version__ = "0.11.0"
SDK_NAME = f"orrery-python/{__version__}"
