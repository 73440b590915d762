fail() {
  local message=$*
  printf 'Error: %s\n' "${message//[[:cntrl:]]/?}" >&2
  exit 1
}

scratch=()
finish() {
  local status=$?
  rm -rf -- ${scratch[@]+"${scratch[@]}"}
  ((status == 0)) ||
    echo 'The script stopped. Fix the problem, then run it again.' >&2
}
trap finish EXIT

verify_backup() {
  [[ -r $backup ]] ||
    fail "Cannot read $backup from $PWD. Copy the backup to that path."
  [[ $(sha256sum <"$backup") == "$checksum "* ]] ||
    fail "$backup differs from the backup that this script was made for." \
      'Every host needs the same file.'
}
