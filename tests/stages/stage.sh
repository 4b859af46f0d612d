# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154  # the files of this folder share their variables
# A stage runs a command with its output in a log, and says how long it took. Its test cases go to $results, a line for each:
# outcome, count, what, why. The time of each stage goes to $times.

# begin FOLDER: starts a run that has its logs in the folder.
begin() {
  logs=$1 results=$1/results.tsv times=$1/times.tsv
  rm -rf "$logs"
  mkdir -p "$logs"
  : >"$results"
  : >"$times"
  started=$SECONDS
  scratch=$(mktemp -d)
  trap 'exit 130' INT TERM
  trap clean_up EXIT
}

# However the run ends.
clean_up() {
  end_behind
  rm -rf "$scratch"
}

passed() { printf 'passed\t%s\t%s\t\n' "$2" "$1" >>"$results"; }
failed() { printf 'failed\t%s\t%s\t%s\n' "$2" "$1" "${3:-see $(log_of "$1")}" >>"$results"; }
# noted WHAT TEXT: adds a line to the summary.
noted() { printf 'passed\t0\t%s\t%s\n' "$1" "$2" >>"$results"; }
skipped() {
  printf 'skipped\t%s\t%s\t%s\n' "$2" "$1" "$3" >>"$results"
  printf '  %-34s skipped: %s\n' "$1" "$3"
}

log_of() { printf '%s\n' "$logs/${1//[^a-zA-Z0-9_.-]/-}.log"; }

# A full disk causes failures that do not name it, such as a linker's bus error.
report_full_disks() {
  df --block-size=1M --output=avail,target "$logs" "$scratch" | awk 'NR > 1 && $1 < 1024 && !seen[$2]++ { print "    " $2 " has only " $1 " MiB free" }'
}

# stage NAME COMMAND...: runs it (time limits with --foreground, or Ctrl-C would not reach what runs under them); on
# failure shows the end of its log.
stage() {
  local name=$1 began=$SECONDS status log
  log=$(log_of "$1")
  shift
  printf '  %-34s ' "$name"
  "$@" >"$log" 2>&1 </dev/null
  status=$?
  printf '%s\t%s\n' "$name" $((SECONDS - began)) >>"$times"
  if [[ $status -eq 0 ]]; then
    printf 'ok      %4ds\n' $((SECONDS - began))
  else
    printf 'FAILED  %4ds\n' $((SECONDS - began))
    # The run must fail even if the command has ended before it could report.
    grep -qE "^(failed${MERIDIAN_SOAK:+|flaky})" "$results" || ${is_one_case:-false} || failed "$name" 1
    report_full_disks
    printf '    --- the end of %s\n' "$log"
    grep -v '^ *0x[0-9a-f]*: ' "$log" | tail -n 30 | cut -c 1-400 | sed 's/^/    /'
  fi
  return $status
}

# required NAME COMMAND...: a stage that later ones depend on. It counts only if it fails.
required() {
  local is_one_case=true
  stage "$@" && return
  failed "$1" 1
  return 1
}

# A stage that counts as one test case.
check() {
  local what=$1 is_one_case=true
  if stage "$@"; then passed "$what" 1; else failed "$what" 1; fi
}

finish() {
  echo
  "$python" tests/results.py summary "$results" $((SECONDS - started))
  exit $?
}

# in_parallel MOST FUNCTION ARGUMENT...: calls the function once with each argument, MOST of them at once. A subshell, so
# that `wait` sees no other children.
in_parallel() (
  most=$1 function=$2 successes=$(mktemp)
  trap 'rm -f "$successes"' EXIT
  shift 2
  # `wait -n` can miss a job that ended before it was called, and then it fails. So its status decides nothing.
  for argument in "$@"; do
    while [[ $(jobs -rp | wc -l) -ge $most ]]; do wait -n || true; done
    { "$function" "$argument" && echo >>"$successes"; } &
  done
  wait
  [[ $(wc -l <"$successes") -eq $# ]]
)

# What a log says of a failure: a sanitizer's first words, or the end.
show_cause() { grep -m 1 -A 24 'Sanitizer: ' "$1" || tail -n 25 "$1"; }

# launcher PRESET: prints the words that go before a command that runs the preset's programs, one on each line.
launcher() {
  # Some kernels give more random addresses than the thread sanitizer can map.
  if [[ $1 == tsan ]] && setarch "$(uname -m)" -R true 2>/dev/null; then printf '%s\n' setarch "$(uname -m)" -R; fi
}

# counted NAME COMMAND...: the command prints "N passed, N failed, N skipped" as its last line. $limit_s is its time limit.
# It may also append result lines to the file $MERIDIAN_RESULTS, for cases that it does not count.
counted() {
  local out=$logs/$1.out status
  MERIDIAN_RESULTS=$PWD/$results MERIDIAN_BIN_DIR=$PWD/build/release/bin timeout --foreground "${limit_s:-900}" "${@:2}" >"$out" 2>&1
  status=$?
  cat "$out"
  "$python" tests/results.py counted "$1" "$status" "$out" >>"$results"
  return $status
}
