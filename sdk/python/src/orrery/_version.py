__version__ = "0.8.0"
SDK_NAME = f"orrery-python/{__version__}"
