__version__ = "0.4.0"
SDK_NAME = f"orrery-python/{__version__}"
