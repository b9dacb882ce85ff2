# shellcheck shell=bash
# Functions for the scripts that follow docs/operations/install.md. They source this file in the root of the checkout.

source qa/checks/programs.sh

checkout=$PWD
debian_release=${debian_release:-bookworm} # the oldest one for the packages, unless the script has set another
debian=$checkout/target/debian-$debian_release

# expect NAME EXPECTED ACTUAL
expect() {
  [[ $2 == "$3" ]] || {
    echo "$1: expected \"$2\", got \"$3\"" >&2
    exit 1
  }
  echo "$1: $3"
}

# await COMMAND...: waits until the command succeeds, for five minutes at most.
await() {
  local deadline=$((SECONDS + 300)) output
  until output=$("$@" 2>&1); do
    ((SECONDS < deadline)) || {
      echo "timed out waiting for $*: $output" >&2
      exit 1
    }
    sleep 1
  done
}

# documented HEADING [NUMBER]: prints a block of commands from that section of the page; by default, the first.
documented() {
  awk -v heading="## $1" -v wanted="${2:-1}" '
    /^## / { is_section = $0 == heading }
    /^```/ { is_block = is_section && $0 == "```sh" && ++count == wanted; next }
    is_block { print; found = 1 }
    END { if (!found) print "echo docs/operations/install.md lacks these commands >&2; false" }' "$checkout/docs/operations/install.md"
}

# prepare PACKAGE...: installs the missing Debian packages, and builds Ottla's packages and a minimal system of that release.
prepare() {
  require_root
  install_debian debootstrap kcat "$@"
  [[ -n ${PACKED:-} ]] || distribution/pack
  if [[ ! -d $debian ]]; then
    rm -rf "$debian.part"
    debootstrap --variant=minbase --include=systemd,dbus,curl,sudo "$debian_release" "$debian.part" >/dev/null
    mv "$debian.part" "$debian"
  fi
}
