raise AssertionError("a worker must not import the tests of a package")
