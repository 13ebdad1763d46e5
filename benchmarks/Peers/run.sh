#!/bin/bash
# Measures Waverless beside other products. See README.md.
#   run.sh                   builds Waverless and the hosts that are missing, and measures
#   run.sh build [NAME...]   only builds. A host that is named is always built again
#   run.sh measure           only measures
set -u
shopt -s extglob nullglob
here=$(cd "$(dirname "$0")" && pwd)
WORK=$(realpath -m "${WORK:-${TMPDIR:-/tmp}/waverless-peers}")
PORT=${PORT:-26000} # uses PORT to PORT + 99, on loopback
PGBIN=${PGBIN:-$(pg_config --bindir)}
TEMPORAL=${TEMPORAL:-temporal}
ROUNDS=${ROUNDS:-5}
WARM=${WARM:-15}       # seconds after which a warm-up ends; four times as many in the rows with a bar
BUDGET=${BUDGET:-3600} # seconds after which no further row begins
SHRINK=${SHRINK:-1} # divides all sizes, for a smoke test
ROWS=${ROWS:-start queued sql spread messages chain flow hot shared flush flows long fan calls burst locked} # also: beside, broker
FAST=${FAST-wl wl-process wl-pg wolverine orleans npgsql} # up together, measured in turns
SLOW=${SLOW-hangfire temporal}                         # they poll, so each runs alone, one round
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 TEMPORAL_VERSION_CHECK_DISABLED=1 LC_ALL=C
data=$WORK/data raw=$WORK/raw.tsv
declare -A pid port

# Sets $FEED and $version. A version of its own keeps NuGet from using cached packages.
pack() {
  local found
  if [ -z "${FEED:-}" ]; then
    FEED=$WORK/feed
    rm -rf "$FEED"
    dotnet pack "$here/../../Waverless.sln" -c Release -v q -o "$FEED" -p:Version=99.0.0-peers || exit 1
  fi
  FEED=$(cd "$FEED" && pwd) || exit 1
  found=("$FEED"/Waverless.Core.*.nupkg)
  ((${#found[@]} == 1)) || { echo "$FEED must contain exactly one version of the packages." >&2; exit 1; }
  version=${found[0]##*/Waverless.Core.} version=${version%.nupkg}
  rm -rf "$WORK"/packages/waverless.*
}

# Builds in a copy, because Wolverine generates source files.
build() (
  local name names=("$@") project options version cache=${NUGET_PACKAGES:-$HOME/.nuget/packages}
  (($#)) || for name in $(printf '%s\n' ${FAST/wl-process/wl} $SLOW | sort -u); do
    [[ $name != wl* && -f $WORK/bin/$name/host.dll ]] || names+=("$name")
  done
  [[ " ${names[*]}" == *" wl"* ]] && pack
  rm -rf "$WORK/src" && mkdir -p "$WORK/src" "$cache" && cp -r "$here"/. "$WORK/src" && cd "$WORK/src" || exit 1
  for name in "${names[@]}"; do
    project=("${name%-mq}") options=()
    [[ $name == *-mq ]] && options=(-p:Broker=true)
    case $name in
      wl | wl-pg*)
        project=(waverless -p:WaverlessVersion="$version" -p:RestoreAdditionalProjectSources="$FEED"
          -p:RestorePackagesPath="$WORK/packages" -p:RestoreFallbackFolders="$cache")
        [[ $name == wl-pg* ]] && project+=(-p:Postgres=true)
        ;;
      wolverine*) # generates its handlers ahead of time, as its manual recommends for production
        rm -rf wolverine/Internal
        (cd wolverine && ASPNETCORE_ENVIRONMENT=Development dotnet run -c Debug "${options[@]}" -- codegen write) || exit 1
        ;;
    esac
    rm -rf "$WORK/bin/$name"
    dotnet publish "${project[@]}" "${options[@]}" -v q -o "$WORK/bin/$name" || exit 1
  done
) >&2

case ${1:-} in
  build) build "${@:2}"; exit ;;
  measure | '') ;;
  *) echo "Usage: $0 [build [NAME...] | measure]" >&2; exit 2 ;;
esac
tools=(dotnet curl wrk "$PGBIN/initdb")
[[ $SLOW == *temporal* ]] && tools+=("$TEMPORAL")
[[ $FAST == *-mq* ]] && tools+=(rabbitmq-server epmd)
for tool in "${tools[@]}"; do
  command -v "$tool" >/dev/null || { echo "$tool is not installed. See $here/README.md." >&2; exit 1; }
done
(($#)) || build || exit 1
SECONDS=0

as_postgres() { if [ "$(id -u)" = 0 ]; then (cd / && runuser -u postgres -- "$@"); else "$@"; fi; }
sql() { "$PGBIN/psql" -qAt -h 127.0.0.1 -p "$PORT" -U postgres "$@"; }
now() { echo $((${EPOCHREALTIME/./} / 1000)); }
record() { printf '%s\t%s\t%s\t%s\n' "$1" "$2" "$3" "${4:-}" >>"$raw"; }
wanted() { [[ " $ROWS " == *" $1 "* ]]; }
bench() { curl -s -X POST "http://127.0.0.1:${port[$1]}/bench/$2?n=$3" || echo FAILED:connection; }
stop() { local name; for name; do [ "${pid[$name]:-}" ] && kill -CONT "${pid[$name]}" && kill "${pid[$name]}" && wait "${pid[$name]}"; unset "pid[$name]"; done 2>/dev/null; }
cleanup() {
  stop $FAST $SLOW temporal-server broker epmd
  as_postgres "$PGBIN/pg_ctl" -s -D "$data/pg" -m immediate stop
}

start_broker() {
  local began=$SECONDS
  mkdir "$data/broker" && echo '[].' >"$data/broker/plugins" || exit 1
  printf 'listeners.tcp.1 = 127.0.0.1:%s\ndistribution.listener.interface = 127.0.0.1\n' $((PORT + 1)) >"$data/broker/rabbitmq.conf"
  epmd -port $((PORT + 2)) -address 127.0.0.1 &
  pid[epmd]=$!
  # Idle schedulers would otherwise spin, and take processor time from the hosts.
  HOME=$data/broker ERL_EPMD_PORT=$((PORT + 2)) ERL_EPMD_ADDRESS=127.0.0.1 RABBITMQ_DIST_PORT=$((PORT + 3)) \
    RABBITMQ_NODENAME=peers@localhost RABBITMQ_CONFIG_FILE=$data/broker/rabbitmq.conf \
    RABBITMQ_ENABLED_PLUGINS_FILE=$data/broker/plugins RABBITMQ_MNESIA_BASE=$data/broker/data RABBITMQ_LOG_BASE=$data/broker/log \
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+sbwt none +sbwtdcpu none +sbwtdio none' rabbitmq-server >"$data/broker/output" 2>&1 &
  pid[broker]=$!
  until (: <>"/dev/tcp/127.0.0.1/$((PORT + 1))") 2>/dev/null; do
    ((SECONDS - began < 120)) || { echo "RabbitMQ did not start: $data/broker/output" >&2; exit 1; }
    sleep 0.2
  done
  export BENCH_BROKER=amqp://guest:guest@127.0.0.1:$((PORT + 1))
}

# Starts a host and waits for the response to its first deposit. Sets $took.
start() {
  local name=$1 began
  began=$(now)
  if [ "$name" = temporal ]; then
    "$TEMPORAL" server start-dev --headless --ip 127.0.0.1 --port $((port[$name] + 1)) \
      --http-port $((port[$name] + 2)) --metrics-port $((port[$name] + 3)) -f "$data/temporal.db" \
      --sqlite-pragma journal_mode=WAL --sqlite-pragma synchronous=FULL \
      --dynamic-config-value frontend.enableServerVersionCheck=false \
      --dynamic-config-value history.transferProcessorMaxPollRPS=1000 \
      --dynamic-config-value system.enableActivityEagerExecution=true >>"$data/temporal-server.log" 2>&1 &
    pid[temporal-server]=$!
    until "$TEMPORAL" operator namespace describe -n default --address 127.0.0.1:$((port[$name] + 1)) &>/dev/null; do
      (($(now) - began > 60000)) && { echo "the Temporal server did not start" >&2; exit 1; }
      sleep 0.1
    done
    began=$(now)
  fi
  (
    cd "$WORK/bin/${name/wl-process/wl}" || exit 1
    export BENCH_PORT=$((port[$name] + 1)) Logging__LogLevel__Default=Warning
    # All products get the settings that Waverless uses for its own connections.
    export BENCH_DB="Host=127.0.0.1;Port=$PORT;Username=postgres;Database=${name//-/_};Max Auto Prepare=50;Auto Prepare Min Usages=2;No Reset On Close=true"
    export Waverless__DataFolder=$data/$name
    [ "$name" = wl-process ] && export Waverless__Durability=Process
    [[ $name == wl-pg* ]] && export Waverless__Postgres__Address=127.0.0.1:$BENCH_PORT
    ASPNETCORE_URLS=http://127.0.0.1:${port[$name]} exec dotnet host.dll
  ) >>"$data/$name.log" 2>&1 &
  pid[$name]=$!
  until (: <>"/dev/tcp/127.0.0.1/${port[$name]}") 2>/dev/null &&
    curl -sf -o /dev/null --json '{"amount":0}' "http://127.0.0.1:${port[$name]}/accounts/0"; do
    kill -0 "${pid[$name]}" && (($(now) - began < 90000)) || { echo "$name did not start: $data/$name.log" >&2; exit 1; }
    sleep 0.01
  done
  took=$(($(now) - began))
}

# The first start creates the tables. The second start, on these tables, is measured.
prepare() {
  local name=$1 bin=$WORK/bin/${1/wl-process/wl} all
  sql -c "create database ${name//-/_}" && sql -d "${name//-/_}" -f "$here/schema.sql"
  start "$name"
  wanted start || return
  record first "$name" "$took"
  stop "$name" temporal-server
  start "$name"
  record start "$name" "$took"
  all=$(du -sk "$bin/" | cut -f1)
  record size "$name" $((all / 1024))
  record size-x64 "$name" $(((all - $(du -skc /dev/null "$bin"/runtimes/!(linux-x64|linux|unix) | tail -1 | cut -f1)) / 1024))
}
memory() {
  local name
  wanted start && sleep 2 || return
  for name; do
    record memory "$name" "$(cat /proc/${pid[$name]}/status ${pid[temporal-server]:+/proc/${pid[temporal-server]}/status} |
      awk '/VmRSS/ { kb += $2 } END { print kb / 1024 }')"
  done
}

size() { # of row $2 for product $1: a count, or seconds
  local n
  case $1/$2 in
    */long | */fan | */calls | */burst) n=1000 ;;
    */spread | */hot | */locked | */beside) n=2 ;;
    temporal/chain | hangfire/chain) n=1 ;;
    temporal/flow | hangfire/flow) n=5 ;;
    temporal/flows | hangfire/flows) n=64 ;;
    temporal/messages) n=128 ;;
    hangfire/messages) n=640 ;;
    */chain) n=5 ;;
    wl*/messages) n=20000 ;;
    */broker) n=8000 ;;
    */messages | */queued | */sql | */shared | */flush) n=5000 ;;
    */flow) n=51 ;;
    wl/flows | wl-process/flows) n=3000 ;;
    wl-pg*/flows) n=1500 ;;
    */flows) n=256 ;;
  esac
  echo $(((n + $3 * SHRINK - 1) / ($3 * SHRINK)))
}
ticks() { # processor time so far: of the host, and of the whole machine
  awk 'NR == 1 { host = $14 + $15 } /^cpu / { print host, $2 + $3 + $4 + $7 + $8 }' "/proc/${pid[$1]}/stat" /proc/stat
}

host_ticks() { # processor time so far of all hosts, except host $1
  local name total=0 stat
  for name in $FAST $SLOW; do
    [[ $name != "${1:-}" && ${pid[$name]:-} ]] && read -ra stat <"/proc/${pid[$name]}/stat" && ((total += stat[13] + stat[14]))
  done
  echo $total
}
settle() { # waits up to 5 s until the hosts have stopped compiling and cleaning up
  local before
  for _ in {1..40}; do
    before=$(host_ticks)
    sleep 0.125
    (($(host_ticks) - before <= 1)) && return
  done
}
# The other hosts would lose their lease, their membership or their connection to the broker.
pause() {
  settle
  case $1 in wl | wl-process | wolverine | npgsql) kill -STOP "${pid[$1]}" ;; esac
}
turn() { # turn COMMAND PRODUCT ARGUMENT...
  local status
  kill -CONT "${pid[$2]}"
  settle
  "$@"
  status=$?
  pause "$2"
  return $status
}

applies() { # applies PRODUCT ROW. A host can also decline a row with "-"
  case $1/$2 in
    *-mq/broker | wl*/locked | wl-pg*/shared | @(wl-pg|wolverine)*/@(queued|sql|flush) | npgsql/@(sql|flush)) ;;
    */@(broker|locked|shared|queued|sql|flush) | temporal/@(spread|hot|beside|burst) | hangfire/@(long|burst)) return 1 ;;
  esac
}

post() { # post PRODUCT CONNECTIONS SECONDS PATH KEYS
  wrk -t1 -c"$2" -d"$3s" --timeout 10s -s "$here/post.lua" "http://127.0.0.1:${port[$1]}" -- "$4" "$5" | grep RESULT
}

delay_flushes() { # by $1 microseconds, or as usual with "default"
  sql -c "alter system set commit_delay = $1" -c "alter system set commit_siblings = 0" -c 'select pg_reload_conf()' >/dev/null
  sleep 0.1
}

# measure PRODUCT ROW DIVISOR [warm-up]
measure() {
  value=-
  local name=$1 row=${4:+warm-}$2 n began host0 all0 host1 all1 ok seconds p99 max errors drain hot others
  n=$(size "$1" "$2" "$3")
  [[ $2 =~ spread|hot|locked|beside ]] && bench "$name" mark 0 >/dev/null
  [ "$2" = flush ] && delay_flushes 1000
  read -r host0 all0 < <(ticks "$name")
  others=$(host_ticks "$name") began=$(now)
  case $2 in
    spread | hot | locked)
      read -r _ ok seconds p99 max errors < <(post "$name" 64 "$n" \
        "$([ "$2" = locked ] && echo /locked/ || echo /accounts/)" "$([ "$2" = spread ] && echo 10000 || echo 1)")
      drain=$(bench "$name" drain "$ok")
      value=$drain
      [[ $drain == FAILED* ]] || value=$(awk "BEGIN { print $ok / $seconds }")
      record "$row-done" "$name" "$(awk "BEGIN { print $ok / ($seconds + ${drain/FAILED*/1e12} / 1000) }")"
      record "$row-p99" "$name" "$p99" "max=${max}ms"
      record errors "$name" "$errors" "$row"
      n=$ok
      ;;
    beside) # 16 connections spread over all keys, while 48 others use one key
      post "$name" 48 "$n" /accounts/ 1 >"$data/beside" &
      hot=$!
      read -r _ ok seconds p99 max errors < <(post "$name" 16 "$n" /accounts/ 10000)
      wait "$hot"
      value=$(bench "$name" drain $((ok + $(cut -d' ' -f2 "$data/beside"))))
      [[ $value == FAILED* ]] || value=$(awk "BEGIN { print $ok / $seconds }")
      record "$row-p99" "$name" "$p99" "max=${max}ms hot: $(<"$data/beside")"
      record errors "$name" "$errors" "$row"
      ;;
    queued) value=$(bench "$name" "$([[ $name == wl* ]] && echo queued || echo sql)" "$n") ;;
    flush) value=$(bench "$name" sql "$n") ;;
    burst)
      value=$(bench "$name" messages "$n")
      [[ $value == [0-9]* ]] && value=$(awk "BEGIN { print 1000 * $n / $value }")
      ;;
    *) value=$(bench "$name" "$2" "$n") ;;
  esac
  read -r host1 all1 < <(ticks "$name")
  [ "${4:-}" ] || record others "$name" $((($(host_ticks "$name") - others) * 10)) $(($(now) - began))
  record "$row" "$name" "$value" "n=$n wall=$(($(now) - began))ms host-cpu=$(((host1 - host0) * 10))ms machine-cpu=$(((all1 - all0) * 10))ms"
  [ "$2" != flush ] || delay_flushes default
}

# Repeats row $2 until product $1 is level. Fails if the row does not apply to the product.
warm() {
  local limit=$((WARM * 1000 / SHRINK)) began since values before after windows=
  [[ $2 =~ queued|sql|spread ]] && ((limit *= 4))
  began=$(now) after=$(bench "$1" compiled 0)
  while :; do
    since=$(now) before=$after values=()
    while :; do
      measure "$1" "$2" 2 warm-up
      [[ $value == [0-9]* ]] || { record "$2" "$1" "$value"; return 1; }
      values+=("+$value")
      (($(now) - since < 500 / SHRINK)) || break
    done
    after=$(bench "$1" compiled 0)
    windows+=$(awk "BEGIN { print (${values[*]}) / ${#values[@]}, ($after - $before) * 1000 / $(($(now) - since)) }")$'\n'
    printf %s "$windows" | awk -f "$here/level.awk" && return
    (($(now) - began < limit)) || { record unlevel "$1" "$2"; return; }
  done
}

group() { # group ROUNDS PRODUCT...
  local names name row
  for name in "${@:2}"; do
    prepare "$name"
    memory "$name"
    [[ $ROWS =~ spread|hot|locked|beside ]] && record seed "$name" "$(bench "$name" seed 10000)"
    pause "$name"
  done
  for row in ${ROWS/start/}; do
    names=()
    for name in "${@:2}"; do applies "$name" "$row" && names+=("$name"); done
    if ((SECONDS > BUDGET)); then
      for name in "${names[@]}"; do record late "$name" "$row"; done
    else
      echo "$SECONDS s: $row: ${names[*]}" >&2
      compare "$1" "$row" "${names[@]}"
    fi
  done
  stop "${@:2}" temporal-server
}

compare() { # compare ROUNDS ROW PRODUCT...
  local names=() name round
  for name in "${@:3}"; do turn warm "$name" "$2" && names+=("$name"); done
  for ((round = 0; round < $1; round++)); do
    for name in "${names[@]}"; do turn measure "$name" "$2" 1; done
    names=("${names[@]:1}" "${names[@]:0:1}")
  done
}

[ -d "$WORK/bin" ] || { echo "Run '$0 build' first." >&2; exit 1; }
rm -rf "$data" "$raw" && mkdir -p "$data/pg" || exit 1
[ "$(id -u)" = 0 ] && chown postgres "$data/pg"
next=$PORT
for name in $FAST $SLOW; do port[$name]=$((next += 10)); done
trap cleanup EXIT
as_postgres "$PGBIN/initdb" -A trust -U postgres -E UTF8 --no-locale -D "$data/pg" >/dev/null || exit 1
as_postgres "$PGBIN/pg_ctl" -s -w -D "$data/pg" -l "$data/pg/log" -o "-p $PORT -c listen_addresses=127.0.0.1 -k '' \
  -c fsync=on -c synchronous_commit=on -c max_connections=500 -c shared_buffers=512MB -c max_wal_size=8GB -c checkpoint_timeout=30min \
  ${PG_OPTIONS:-}" start || exit 1
[[ $FAST == *-mq* ]] && start_broker
[ "$FAST" ] && group "$ROUNDS" $FAST
for slow in $SLOW; do group 1 "$slow"; done
echo "ROWS='$ROWS' FAST='$FAST' SLOW='$SLOW' ROUNDS=$ROUNDS WARM=$WARM BUDGET=$BUDGET SHRINK=$SHRINK" \
  "${PG_OPTIONS:+PG_OPTIONS='$PG_OPTIONS' }benchmarks/Peers/run.sh"
echo "$(nproc) cores ($(sed -n 's/^model name\s*: //p' /proc/cpuinfo | head -1)), $(. /etc/os-release && echo "$PRETTY_NAME")," \
  ".NET SDK $(dotnet --version), $("$PGBIN/postgres" --version)"
[[ $SLOW == *temporal* ]] && "$TEMPORAL" --version
echo
awk -v names="$FAST $SLOW" -f "$here/table.awk" "$raw"
status=$?
grep -cE '^(warn|fail|crit):' "$data"/*.log /dev/null | grep -v ':0$' | sed 's/^/warnings and errors in /' >&2
printf '\nRounds: %s (1 for SLOW). Duration: %s s.\n' "$ROUNDS" "$SECONDS"
echo "Each measurement: $raw" >&2
exit $status
