# shellcheck shell=bash
# Builds the jars of a source checkout on demand. ./ottla sources this file, and provides `root`, `java_release` and the functions
# for messages and child processes. Packages do not contain it.

# The modules with a main class. All depend on the server, so they are built together.
programs=(server cli qa/tools)

# Sets `version` and `modules` from the root pom. The first version in that file is the project's.
read_pom() {
  local pom
  pom=$(<"$root/pom.xml")
  [[ $pom =~ '<version>'([^<]+) ]]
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

# run_maven JDK MODULES LOG: packages the modules, without tests or static analysis.
run_maven() {
  (cd "$root" && env "JAVA${java_release}_HOME=$1" mvn -B -pl "$2" -am -Dottla.run -Dmaven.test.skip \
    -Dcheckstyle.skip -Dmdep.analyze.skip -Denforcer.skip -Dmaven.javadoc.skip -Dmaven.source.skip package) 2>&1 |
    report_progress "$3"
}

# Deletes the compiler plugin's incremental state, so that the next `mvn verify` recompiles with Error Prone.
mark_unchecked() {
  local module
  for module in "${modules[@]}"; do
    rm -f "$root/$module"/target/maven-status/maven-compiler-plugin/compile/*/inputFiles.lst
  done
}

# build JDK
build() {
  local jdk=$1 started=$SECONDS log_file=$root/target/ottla-build.log program code=0
  command -v mvn >/dev/null ||
    fail "building Ottla requires Maven. Install it (apt install maven, dnf install maven, brew install maven) and try again."
  log "building the server and all commands. This takes a minute or two, and longer if Maven has to download libraries."
  # Unlink the old jars instead of overwriting them, because a running server may have them open.
  for program in "${programs[@]}"; do
    rm -rf "$root/$program/target/lib" "$root/$program/target/ottla-${program##*/}.jar"
  done
  signal_hook=mark_unchecked
  start_child run_maven "$jdk" "$(IFS=,; printf '%s' "${programs[*]}")" "$log_file"
  await_child || code=$?
  mark_unchecked
  signal_hook=:
  if [[ $code -ne 0 ]]; then
    grep -v '^\[INFO\]' "$log_file" >&2 || true
    fail "the build failed. The full Maven output is in target/ottla-build.log."
  fi
  log "built in $((SECONDS - started)) s"
}

# build_if_needed JDK PROGRAM...: builds if a program is missing or stale. A read-only checkout uses its existing jars.
# A file lock serializes builds. The kernel releases it even if its holders are killed.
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
  if command -v flock >/dev/null; then
    start_child flock 9
    await_child
  elif command -v perl >/dev/null; then
    start_child perl -e 'open(my $lock, ">&=", 9) and flock($lock, 2)'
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
which takes a minute or two and requires JDK $java_release and Maven.

  ./ottla serve           run a server at http://127.0.0.1:8080, with its data in ./ottla-data
  ./ottla demo            run a tour of the features on real data
  ./ottla help COMMAND    show the options of a command

After the build, ./ottla help lists all commands. To see them now: man distribution/ottla.1
HELP
}
