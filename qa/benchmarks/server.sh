# shellcheck shell=bash
# Shared functions for the benchmark scripts that start their own server.

# start_server CHECKOUT: starts a server with a cluster of three brokers, which ends with the script. Sets `work`, `server` and `url`.
start_server() {
  "$1/ottla" serve --help >/dev/null # builds what is missing
  [[ ! -x $1/build/start-up-cache ]] || "$1/build/start-up-cache" # without that script, the build creates the cache
  work=$(mktemp -d)
  launch_server "$1"
  curl -fsS -o /dev/null "$url/cluster" -d '{"name":"measured","kafka_port":0}'
}

# launch_server CHECKOUT: starts a server on the data in `work`, and waits until it is ready.
launch_server() {
  : >"$work/log"
  "$1/ottla" serve --port 0 --data-dir "$work/data" >"$work/log" 2>&1 &
  server=$!
  trap 'kill "$server" 2>/dev/null || true; wait; rm -rf "$work"' EXIT
  until url=$(grep -oP '^Ottla is ready at \K\S+' "$work/log"); do
    kill -0 "$server" 2>/dev/null || { cat "$work/log" >&2; exit 1; }
    sleep 0.05
  done
}

# The clock ticks of all threads, in user and in system mode: see proc(5).
server_ticks() {
  awk '$2 != "(java)" { exit 1 } { print $14 + $15 }' "/proc/$server/stat"
}
