# shellcheck shell=bash
# Runs the steps of .ci/release and .ci/soak. They source this file in the root of the checkout, and set `logs` to a directory.

# On Java 25, Maven compiles in its own JVM. That is quicker than a new javac for each module.
JAVA_HOME=$(source ./ottla && find_jdk) || exit 1
export JAVA_HOME

# The outcome of the last step: passed, skipped or failed.
result=
seconds=

# One row for each step that has run.
summary=()

# Steps share the build's output and fixed ports, so only one run may use a checkout. The `timeout` of a step holds the
# lock too, in case this script is killed. The step itself does not, because it may install a program that starts a daemon.
lock_checkout() {
  mkdir -p target
  exec 8>target/steps.lock
  flock -n 8 || {
    echo "another .ci/release or .ci/soak is running in this checkout" >&2
    exit 1
  }
}

duration() {
  printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}

# tick NAME: reports once a minute that a step is still running. It ends with this script.
tick() {
  local waited=0
  while sleep 1 && kill -0 $$ 2>/dev/null; do
    ((++waited % 60)) || echo "   $1 has run for $((waited / 60)) min"
  done
}

# `timeout` runs a step in its own process group, and passes a signal on to all of that group.
stop_step() {
  jobs -p | xargs -r kill 2>/dev/null || true
  wait
}
trap 'stop_step; echo interrupted >&2; exit 130' INT TERM HUP

# run_step NAME LIMIT_MINUTES COMMAND...: runs the command with its output in a log, and sets `result` and `seconds`.
# Exit code 77 means that the command could not run on this machine. The limit only detects a hang.
run_step() {
  local name=$1 limit=$2 log=${logs:?}/$1.log started=$SECONDS code=0 note='' step_pid ticker_pid
  shift 2
  mkdir -p "$logs"
  echo "== $name: $*"
  timeout -k 60 "${limit}m" bash -c 'exec "$@" 8>&-' - "$@" >"$log" 2>&1 </dev/null &
  step_pid=$!
  tick "$name" 8>&- &
  ticker_pid=$!
  wait "$step_pid" || code=$?
  kill "$ticker_pid" 2>/dev/null || true
  seconds=$((SECONDS - started))
  case $code in
    0) result=passed ;;
    77) result=skipped note="could not run here; see $log" ;;
    124) result=failed note="did not end within $limit min; see $log" ;;
    *) result=failed note="exit code $code; see $log" ;;
  esac
  [[ $result == passed ]] || tail -n 30 "$log" | cut -c 1-300 | sed 's/^/   | /'
  summary+=("$(printf '%-24s %-8s %6s  %s' "$name" "$result" "$(duration "$seconds")" "$note")")
  echo "   ${summary[-1]}"
}
