# Runs a process in its own session, and kills all processes of the session when the node ends.
# Standard input is a pipe from the node. Nothing is written to it, and it is closed when the node
# ends, even if the node crashes.
exec 3<&0
if [ -n "$1" ]; then echo $$ > "$1/cgroup.procs" || exit 126; fi
shift
# Restores the variables whose names this shell has dropped. BusyBox lacks -S, but its shell drops none.
if [ -n "$WAVERLESS_ALIASES" ] && /usr/bin/env -S '/bin/sh -c :' 2> /dev/null; then
  set -- /usr/bin/env -S "$WAVERLESS_ALIASES" "$@"
fi
# The remaining arguments start with the command that creates the session.
"$@" 3<&- < /dev/null &
child=$!
trap '' TERM INT HUP
# Kills the child first, because it may not have created its own process group yet, and must not
# create one afterwards.
{ while read -r _ <&3; do :; done; kill -KILL "$child"; kill -KILL "-$child"; } > /dev/null 2> /dev/null &
watcher=$!
# Closes the script's ends of the output pipes, so that only the process writes to them.
exec 3<&- < /dev/null > /dev/null 2> /dev/null
wait "$child"
code=$?
kill -KILL "-$child" "$watcher" 2> /dev/null
exit "$code"
