# shellcheck shell=bash
# Installs the programs that a check needs. The checks source this file in the root of the checkout.

# skip REASON: ends the check with exit code 77, which means that it could not run on this machine.
skip() {
  echo "skipped: $*" >&2
  exit 77
}

require_root() {
  [[ $EUID -eq 0 ]] || skip "this check needs root"
}

# install_debian PACKAGE...: installs the missing packages.
install_debian() {
  local package missing=()
  command -v dpkg-query >/dev/null || skip "this check needs Debian's packages $*"
  for package in "$@"; do
    [[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || missing+=("$package")
  done
  [[ ${#missing[@]} -gt 0 ]] || return 0
  [[ $EUID -eq 0 ]] || skip "this check needs Debian's packages ${missing[*]}, and only root can install them"
  { apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "${missing[@]}"; } ||
    skip "could not install ${missing[*]}"
}

# install_conda NAME PACKAGE...: installs packages from conda-forge in target/NAME, unless they are there.
install_conda() {
  local directory=$PWD/target/$1
  ! is_current "$directory" "${@:2}" || return 0
  command -v micromamba >/dev/null || skip "this check needs micromamba, to install ${*:2}"
  rm -rf "$directory"
  micromamba create -q -y -p "$directory" -c conda-forge "${@:2}" || skip "could not install ${*:2}"
  mark_current "$directory" "${@:2}"
}

# install_npm NAME PACKAGE_OR_OPTION...: installs packages in target/NAME, unless they are there.
install_npm() {
  local directory=$PWD/target/$1
  ! is_current "$directory" "${@:2}" || return 0
  rm -rf "$directory"
  npm install --silent --no-audit --no-fund --prefix "$directory" "${@:2}" || skip "could not install ${*:2} with npm"
  mark_current "$directory" "${@:2}"
}

# install_environment NAME FILE: installs a conda environment file in target/NAME, unless it is there.
install_environment() {
  local directory=$PWD/target/$1 origin
  origin=$(cksum <"$2")
  ! is_current "$directory" "$origin" || return 0
  command -v micromamba >/dev/null || skip "this check needs micromamba, to install $2"
  rm -rf "$directory"
  micromamba create -q -y -p "$directory" --file "$2" || skip "could not install $2"
  mark_current "$directory" "$origin"
}

# install_locked NAME SOURCE: installs the npm packages that the lock file in the directory SOURCE names in target/NAME, unless they are there.
install_locked() {
  local directory=$PWD/target/$1 origin
  origin=$(cat "$2"/package{,-lock}.json | cksum)
  ! is_current "$directory" "$origin" || return 0
  mkdir -p "$directory"
  cp "$2"/package{,-lock}.json "$directory"
  npm ci --silent --no-audit --no-fund --prefix "$directory" || skip "could not install the packages of $2 with npm"
  mark_current "$directory" "$origin"
}

# install_jars NAME GROUP:ARTIFACT:VERSION...: copies jars to target/NAME, without their dependencies, unless they are there.
install_jars() {
  local directory=$PWD/target/$1 artifact
  ! is_current "$directory" "${@:2}" || return 0
  rm -rf "$directory"
  for artifact in "${@:2}"; do
    mvn -B -q -N dependency:copy "-Dartifact=$artifact" "-DoutputDirectory=$directory" || skip "could not download $artifact"
  done
  mark_current "$directory" "${@:2}"
}

# install_dependencies NAME POM MAVEN_OPTION: copies the dependencies of a POM to target/NAME, unless they are there.
install_dependencies() {
  local directory=$PWD/target/$1 origin
  origin="$(cksum <"$2") $3"
  ! is_current "$directory" "$origin" || return 0
  rm -rf "$directory"
  mvn -B -q -f "$2" "$3" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
    "-DoutputDirectory=$directory" -DincludeScope=runtime || skip "could not download the dependencies of $2"
  mark_current "$directory" "$origin"
}

# install_kafka VERSION: copies the broker, clients and tools of a Kafka release to target/kafka-VERSION.
install_kafka() {
  install_dependencies "kafka-$1" qa/benchmarks/kafka/pom.xml "-Dkafka.version=$1"
}

# is_current DIRECTORY ORIGIN...: succeeds if an installation from this origin has completed.
is_current() {
  [[ -d $1 && -f $1.origin && $(<"$1.origin") == "${*:2}" ]]
}

mark_current() {
  printf '%s\n' "${*:2}" >"$1.origin"
}
