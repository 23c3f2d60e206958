module width

go 1.27

require orrery v0.0.0

replace orrery => ../../../sdk/go
