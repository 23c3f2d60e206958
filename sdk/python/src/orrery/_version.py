__version__ = "0.10.0"
SDK_NAME = f"orrery-python/{__version__}"
