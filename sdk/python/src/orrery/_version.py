__version__ = "0.5.0"
SDK_NAME = f"orrery-python/{__version__}"
