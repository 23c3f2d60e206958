module surface

go 1.27
