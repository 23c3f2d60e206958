__version__ = "0.3.0"
SDK_NAME = f"orrery-python/{__version__}"
