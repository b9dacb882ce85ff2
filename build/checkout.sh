# shellcheck shell=bash
# Builds the jars of a source checkout on demand. ./ottla sources this file, and provides `root`, `java_release` and the functions
# for messages and child processes. Packages do not contain it.
: "${root:?}" "${java_release:?}"

# The modules whose jars and libraries a package contains.
packaged=(server cli)

# The modules with a directory of libraries. They are built together: the server takes most of the time, and a later build of the others
# would replace the jars of a running server.
programs=("${packaged[@]}" qa/tools)

# Sets `version` and `modules` from the root pom. The first version in that file is the project's.
read_pom() {
  local pom
  pom=$(<"$root/pom.xml")
  [[ $pom =~ '<version>'([^<]+) ]]
  # shellcheck disable=SC2034 # for the scripts that source this file
  version=${BASH_REMATCH[1]}
  [[ $pom =~ '<modules>'.*'</modules>' ]]
  pom=${BASH_REMATCH[0]}
  modules=()
  while [[ $pom =~ '<module>'([^<]+)(.*) ]]; do
    modules+=("${BASH_REMATCH[1]}")
    pom=${BASH_REMATCH[2]}
  done
}
read_pom

# has_jars PROGRAM
has_jars() {
  [[ -f $root/$1/target/ottla-${1##*/}.jar && -d $root/$1/target/lib ]]
}

# is_up_to_date PROGRAM: succeeds if no pom or main source of any module is newer than the program's jar.
# It fails if a module cannot be read, so that stale jars are never run silently.
is_up_to_date() {
  local module newer sources=("$root/pom.xml")
  has_jars "$1" || return 1
  for module in "${modules[@]}"; do
    sources+=("$root/$module/pom.xml")
    [[ ! -d $root/$module/src/main ]] || sources+=("$root/$module/src/main")
  done
  newer=$(find "${sources[@]}" -type f -newer "$root/$1/target/ottla-${1##*/}.jar") && [[ -z $newer ]]
}

# report_progress LOG: writes Maven's output to the log, and prints one line per module.
report_progress() {
  local line project='^\[INFO\] Building (.*) [^ ]+ +\[([0-9]+)/([0-9]+)\]$'
  while IFS= read -r line; do
    printf '%s\n' "$line"
    [[ ! $line =~ $project ]] || log "building ${BASH_REMATCH[2]} of ${BASH_REMATCH[3]}: ${BASH_REMATCH[1]}"
  done >"$1"
}

# report_elapsed_time ACTIVITY: prints a line every 15 seconds, until it is killed or the launcher has ended.
report_elapsed_time() {
  local started=$SECONDS
  exec 9>&-
  while sleep 15 && kill -0 $$ 2>/dev/null; do
    log "still $1 after $((SECONDS - started)) s"
  done
}

# run_maven JDK MODULES LOG: packages the modules, without tests. The JVM options prevent warnings about Maven's libraries.
run_maven() {
  export JAVA_HOME=$1
  export MAVEN_OPTS="--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED ${MAVEN_OPTS:-}"
  # Maven keeps the jars of earlier versions, which would come first on the class path.
  local module
  for module in ${2//,/ }; do
    rm -rf "${root:?}/$module/target/lib"
  done
  (cd "$root" && mvn -B -pl "$2" -am -Dmaven.test.skip package) 2>&1 | report_progress "$3"
}

# build JDK
build() {
  local jdk=$1 started=$SECONDS log_file=$root/target/ottla-build.log program code=0
  command -v mvn >/dev/null ||
    fail "building Ottla requires Maven 3.10 or later, which may be newer than your system's package. Install it and try again."
  log "building the server and all commands. This takes about a minute, and longer if Maven has to download libraries."
  # Unlink the old jars instead of overwriting them, because a running server may have them open.
  for program in "${programs[@]}"; do
    rm -rf "$root/$program/target/lib" "$root/$program/target/ottla-${program##*/}.jar"
  done
  start_child run_maven "$jdk" "$(IFS=,; printf '%s' "${programs[*]}")" "$log_file"
  start_child report_elapsed_time building
  await_child || code=$?
  if [[ $code -ne 0 ]]; then
    grep -v '^\[INFO\]' "$log_file" >&2 || true
    fail "the build failed. The full Maven output is in target/ottla-build.log."
  fi
  log "built in $((SECONDS - started)) s"
}

# lock_build [-n]: locks file descriptor 9; with -n, fails instead of waiting. The kernel releases the lock even if its holders are killed.
lock_build() {
  if command -v flock >/dev/null; then
    flock "$@" 9
  elif command -v perl >/dev/null; then
    perl -e 'open(my $lock, ">&=", 9) or exit; exit !flock($lock, @ARGV ? 6 : 2)' -- "$@"
  fi
}

# build_if_needed JDK PROGRAM...: builds if a program is missing or stale, one build at a time. A read-only checkout uses its existing jars.
build_if_needed() {
  local jdk=$1 program
  shift
  [[ -d $root/target || ! -w $root ]] || mkdir -p "$root/target"
  if [[ ! -w $root/target ]]; then
    for program in "$@"; do
      has_jars "$program" || fail "Ottla is not built yet, and $(id -un) cannot write to $root. Run this command once as its owner."
    done
    return
  fi
  exec 9>"$root/target/ottla-build.lock"
  if ! lock_build -n; then
    start_child lock_build
    start_child report_elapsed_time "waiting for the build of another command"
    await_child
  fi
  for program in "$@"; do
    is_up_to_date "$program" || { build "$jdk"; break; }
  done
  exec 9>&-
}

# The full help comes from the CLI. This text replaces it when the CLI would have to be built first.
print_unbuilt_help() {
  cat <<HELP
Usage: ./ottla COMMAND [OPTION...]

This checkout is not built, or has changed since the last build. Any other command builds it first,
which takes about a minute and requires JDK $java_release and Maven.

  ./ottla serve           run a server at http://127.0.0.1:8080, with its data in ./ottla-data
  ./ottla demo            run a tour of the features on real data
  ./ottla help COMMAND    show the options of a command

After the build, ./ottla help lists all commands. To see them now: man distribution/ottla.1
HELP
}
