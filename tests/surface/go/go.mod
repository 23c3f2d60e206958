module surface

go 1.24
