# Reads the windows of a warm-up, one a line: the value, and the methods compiled per second.
# The exit code is 0 if the product is level. The scorecard has the same rule.
{ value[NR] = $1; compiled = $2 }
END {
  before = value[NR - 3] + value[NR - 2]
  after = value[NR - 1] + value[NR]
  exit !(NR >= 4 && compiled < 20 && after >= 0.95 * before && after <= 1.05 * before)
}
