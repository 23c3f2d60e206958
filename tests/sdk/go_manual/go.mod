module manual

go 1.24.0

require (
	golang.org/x/sync v0.19.0
	orrery v0.0.0
)

replace orrery => ../../../sdk/go
