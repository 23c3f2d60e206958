module manual

go 1.27

require (
	golang.org/x/sync v0.25.0
	orrery v0.0.0
)

replace orrery => ../../../sdk/go
