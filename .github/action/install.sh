#!/usr/bin/env bash
# Installs etcd-drill as $RUNNER_TEMP/etcd-drill for action.yml, without changing the job's PATH, Go version or Go caches.
#
#   install.sh download    downloads the release of $ACTION_REF, or sets the step's outputs to request a build
#   install.sh build       builds the source that contains this script
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
program=$RUNNER_TEMP/etcd-drill
previous_path=$RUNNER_TEMP/etcd-drill-path # holds the job's PATH while setup-go runs

fail() {
  echo "::error::$1"
  exit 1
}

# fetch saves a release file in the current directory. It returns 1 if the file does not exist, and exits on any other error.
fetch() {
  local url=$GITHUB_SERVER_URL/$ACTION_REPOSITORY/releases/download/$ACTION_REF/$1 status
  status=$(curl --silent --show-error --location --retry 3 --output "$1" --write-out '%{http_code}' "$url") ||
    fail "Cannot download $url. Run the job again."
  [[ $status != 404 ]] || return 1
  [[ $status == 200 ]] || fail "Cannot download $url: HTTP status $status. Run the job again."
}

# request_build sets the outputs that enable the build steps of action.yml.
request_build() {
  echo "build=true"
  echo "sum=$(cksum <"$root/go.sum" | tr ' ' -)"
  # An older Go would download the first release of Go 1.27, which lacks the later security fixes.
  if ! (cd / && GOTOOLCHAIN=local go version 2>/dev/null) | grep -Eq ' go1\.(2[7-9]|[3-9][0-9])'; then
    echo "setup-go=true"
    echo "previous-toolchain=${GOTOOLCHAIN:-}"
    echo "$PATH" >"$previous_path"
  fi
}

download() {
  [[ -z ${ETCD_DRILL_PROGRAM:-} ]] || return 0
  local os arch name expected actual
  os=$(tr '[:upper:]' '[:lower:]' <<<"${RUNNER_OS/macOS/darwin}")
  arch=$(tr '[:upper:]' '[:lower:]' <<<"${RUNNER_ARCH/X64/amd64}")
  name=etcd-drill-$os-$arch
  temp=$(mktemp -d "$RUNNER_TEMP/download-XXXXXX")
  trap 'rm -rf "$temp"' EXIT
  cd "$temp"
  rm -f "$program" # an earlier step may have used a different version of the action
  if [[ ! ${ACTION_REF:-} =~ ^v[0-9]+\.[0-9]+\.[0-9]+ ]] || ! fetch "$name.tar.gz"; then
    echo "There is no $name release for ${ACTION_REF:-this checkout}, so etcd-drill is built from source."
    request_build >>"$GITHUB_OUTPUT"
    return
  fi
  fetch SHA256SUMS || fail "Release $ACTION_REF has no SHA256SUMS. Use a different release."
  expected=$(awk -v file="$name.tar.gz" '$2 == file { print $1 }' SHA256SUMS)
  actual=$(if command -v sha256sum >/dev/null; then sha256sum; else shasum -a 256; fi <"$name.tar.gz")
  [[ ${actual%% *} == "$expected" ]] || fail "$name.tar.gz does not match the SHA256SUMS of release $ACTION_REF. Run the job again."
  tar -xzf "$name.tar.gz" "$name/etcd-drill"
  mv "$name/etcd-drill" "$program"
}

build() {
  env -u GOROOT GOTOOLCHAIN=auto GOWORK=off GOOS= GOARCH= CGO_ENABLED=0 GOFLAGS=-modcacherw \
    GOMODCACHE="$RUNNER_TEMP/etcd-drill-go/mod" GOCACHE="$RUNNER_TEMP/etcd-drill-go/build" \
    go build -C "$root" -trimpath -buildvcs=false -o "$program" ./cmd/etcd-drill
  if [[ -e $previous_path ]]; then
    undo_setup_go "$(<"$previous_path")"
    rm "$previous_path"
  fi
}

# undo_setup_go takes the job's earlier PATH. A step can only add directories in front, and the earlier Go may be in /usr/bin, which would
# then hide other tools. A new directory therefore gets a link to each command that setup-go has hidden.
undo_setup_go() {
  local links dirs dir file earlier
  links=$(mktemp -d "$RUNNER_TEMP/etcd-drill-links-XXXXXX")
  IFS=: read -ra dirs <<<"${PATH%"$1"}"
  for dir in "${dirs[@]}"; do
    for file in "$dir"/*; do
      if earlier=$(PATH=$1 type -P "${file##*/}") && [[ $earlier != "$(type -P "${file##*/}")" ]]; then
        ln -sf "$earlier" "$links/${file##*/}"
      fi
    done
  done
  echo "$links" >>"$GITHUB_PATH"
  echo "GOTOOLCHAIN=${PREVIOUS_TOOLCHAIN:-}" >>"$GITHUB_ENV" # setup-go has set it to "local"
}

case ${1:-} in
download | build) "$1" ;;
*) fail "usage: install.sh download|build" ;;
esac
