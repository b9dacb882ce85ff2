# shellcheck shell=bash
# Reads and updates the results of the soak's steps. .ci/soak and .ci/release source this file after steps.sh.

# Git ignores the record. It is not in target, because it must outlast `mvn clean`.
record=.ci/soak-results.tsv

# The record, by step: the time, commit and duration of its last pass, and the result and commit of its last run.
declare -A passed_at passed_commit passed_seconds last_result last_commit

read_record() {
  local name at passed took outcome tried
  [[ -f $record ]] || return 0
  while IFS=$'\t' read -r name at passed took outcome tried; do
    passed_at[$name]=$at passed_commit[$name]=$passed passed_seconds[$name]=$took last_result[$name]=$outcome last_commit[$name]=$tried
  done < <(tail -n +2 "$record")
}

# print_rows STEP...: prints the record. A hyphen stands for "never", and sorts before any time.
print_rows() {
  local name
  printf '%s\t' step passed_at passed_commit seconds last_result
  echo last_commit
  for name in "$@"; do
    printf '%s\t' "$name" "${passed_at[$name]:--}" "${passed_commit[$name]:--}" "${passed_seconds[$name]:--}" "${last_result[$name]:--}"
    echo "${last_commit[$name]:--}"
  done
}

# record_result STEP: stores `result` and `seconds`. A result says nothing about a commit if the files differ from it.
record_result() {
  local steps
  if [[ $(git rev-parse --short=12 HEAD) != "$commit" ]] || has_changes; then
    is_recording=false
  fi
  $is_recording || return 0
  last_result[$1]=${result:?} last_commit[$1]=$commit
  if [[ $result == passed ]]; then
    passed_at[$1]=$(date -u +%FT%TZ) passed_commit[$1]=$commit passed_seconds[$1]=${seconds:?}
  fi
  mapfile -t steps < <(printf '%s\n' "${!last_result[@]}" | LC_ALL=C sort)
  print_rows "${steps[@]}" >"${logs:?}/results.tsv"
  mv "$logs/results.tsv" "$record"
}

has_changes() {
  [[ -n $(git status --porcelain) ]]
}

commit=$(git rev-parse --short=12 HEAD)
is_recording=true
! has_changes || is_recording=false
read_record
