__version__ = "0.7.0"
SDK_NAME = f"orrery-python/{__version__}"
