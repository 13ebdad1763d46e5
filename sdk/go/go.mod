module waverless

go 1.24
