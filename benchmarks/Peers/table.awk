# awk -v names='PRODUCT...' -f table.awk raw.tsv
# Prints the ratios, the medians and the spreads. The exit code is 1 if a measurement has failed.
BEGIN { FS = "\t" }
$3 ~ /^FAILED/ || $3 == "" { failed[$1, $2] = 1; seen[$1]; failures++; next }
$3 == "-" { next }
$1 == "errors" { errors[$2] += $3; failures += $3; next }
$1 == "unlevel" { mark[$3, $2] = mark[$3 "-done", $2] = mark[$3 "-p99", $2] = "*"; next }
$1 == "late" { late[$3, $2] = late[$3 "-done", $2] = late[$3 "-p99", $2] = 1; seen[$3]; next }
$1 == "others" { others += $3; elapsed += $4; next }
{
  seen[$1]
  for (i = ++count[$1, $2]; i > 1 && sorted[$1, $2, i - 1] > $3 + 0; i--) sorted[$1, $2, i] = sorted[$1, $2, i - 1]
  sorted[$1, $2, i] = $3 + 0
}

function median(key) { return (sorted[key, int((count[key] + 1) / 2)] + sorted[key, int(count[key] / 2) + 1]) / 2 }

# The range of the rounds without the lowest and the highest tenth, in percent of the median.
function spread(key,   cut) {
  cut = int(count[key] / 10)
  return median(key) ? 100 * (sorted[key, count[key] - cut] - sorted[key, 1 + cut]) / median(key) : 0
}

function spread_text(key) { return count[key] > 1 ? sprintf("%.0f %%", spread(key)) : "-" }

function median_text(key,   v) {
  if (failed[key]) return "FAILED"
  if (!count[key]) return late[key] ? "not run" : "-"
  v = median(key)
  return sprintf(v < 10 ? "%.2f" : v < 100 ? "%.1f" : "%.0f", v) mark[key]
}

function ratio(row, title, baseline, bar,   ours, theirs, value, verdict) {
  ours = row SUBSEP "wl-pg"
  theirs = row SUBSEP baseline
  if (!count[ours] || !count[theirs]) return
  value = median(ours) / median(theirs)
  verdict = failed[ours] || failed[theirs] || errors["wl-pg"] || errors[baseline] ? "FAILED" : value >= bar ? "ok" : "SHORT"
  if (spread(theirs) > 15) verdict = verdict ", NOISY"
  if (mark[ours] != "" || mark[theirs] != "") verdict = verdict ", NOT LEVEL"
  if (!ratios++) print "| row | wl-pg (spread) | baseline (spread) | ratio | bar | verdict |\n|---|--:|--:|--:|---|---|"
  printf "| %s | %s (%s) | %s %s (%s) | %.2fx | >= %.1fx | %s |\n", title, median_text(ours), spread_text(ours),
    baseline, median_text(theirs), spread_text(theirs), value, bar, verdict
}

function line(row, title,   i, key, cell, text, shown) {
  text = sprintf("| %-54s |", title)
  shown = row == "" || !spreads && (row == "errors" || row in seen)
  for (i = 1; i <= columns; i++) {
    key = row SUBSEP name[i]
    cell = row == "" ? name[i] : row == "errors" ? errors[name[i]] + 0 : spreads ? spread_text(key) : median_text(key)
    text = text sprintf(" %9s |", cell)
    if (count[key] > 1) shown = 1
  }
  if (shown) print text
}

function table(title,   i, h) {
  line("", title)
  printf "|---"
  for (i = 1; i <= columns; i++) printf "|--:"
  print "|"
  line("chain", "chain of 100 hops, ms")
  line("messages", "messages/s")
  line("queued", "messages/s, queued SQL row")
  line("sql", "messages/s, awaited SQL row")
  line("flush", "  with 1 ms more per flush")
  line("shared", "  with Batch(32), which is not the default")
  line("broker", "messages/s from and to RabbitMQ")
  line("flow", "workflow of 10 steps, ms")
  line("flows", "workflows/s, 64 at once")
  line("long", "workflow of 1,000 steps, ms")
  line("fan", "fan-out to 1,000 steps, ms")
  line("calls", "fan-out to 1,000 handlers, ms")
  line("burst", "  1,000 messages without a workflow, ms")
  split("spread hot locked", http, " "); split("10,000 keys;one key;one key, LockAsync (not the default)", titles, ";")
  for (h = 1; h <= 3; h++) {
    line(http[h], "POST, " titles[h] ", requests/s")
    line(http[h] "-done", "  until their messages are handled, /s")
    line(http[h] "-p99", "  p99, ms")
  }
  line("beside", "POST, other keys beside a hot one, /s")
  line("beside-p99", "  p99, ms")
  line("errors", "HTTP errors")
  line("first", "first start to first response, ms")
  line("start", "restart to first response, ms")
  line("memory", "idle memory (RSS), MiB")
  line("size", "dotnet publish, MiB")
  line("size-x64", "  only the files for linux-x64, MiB")
  print ""
}

END {
  columns = split(names, name, " ")
  ratio("queued", "messages/s, queued SQL row", "wolverine", 2.5)
  ratio("sql", "messages/s, awaited SQL row", "npgsql", 1)
  ratio("spread", "POST, 10,000 keys, requests/s", "orleans", 1.3)
  if (ratios) print ""
  table("median of the rounds")
  spreads = 1
  table("spread of the rounds")
  print "NOISY: the spread of the baseline is above 15 %. * and NOT LEVEL: the warm-up ended at its time limit."
  print "Only wl has the default storage, and only wl-process does not wait for the disk. Wolverine queues its statement in both SQL rows."
  if (elapsed) printf "Hosts that waited for their turn used %.1f %% of one core.\n", 100 * others / elapsed
  exit failures > 0
}
