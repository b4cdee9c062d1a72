module wan

go 1.21
