module orrery

go 1.27
