__version__ = "0.6.0"
SDK_NAME = f"orrery-python/{__version__}"
