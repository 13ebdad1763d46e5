module app

go 1.24

require waverless v0.0.0

replace waverless => ./sdk
