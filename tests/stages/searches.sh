# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154  # the files of this folder share their variables
# The tests that draw their cases from seeds: the stress test, simulations and fuzzing.

# stress PRESET OPTION...: tests/stress/run with the preset's programs. The logs of a failed seed stay in $logs/stress.
stress() {
  local preset=$1 out=$scratch/stress-$1.out run=() status
  shift
  mapfile -t run < <(launcher "$preset")
  MERIDIAN_BIN_DIR=$PWD/build/$preset/bin timeout --foreground 3600 "${run[@]+"${run[@]}"}" tests/stress/run --folder "$logs/stress" "$@" >"$out" 2>&1
  status=$?
  cat "$out"
  # A stage shows only the end of its log, and the histories would fill that.
  if [[ $status -ne 0 ]]; then grep -E '^(seed [0-9]+: |FAILED|  repeat: )' "$out"; fi
  "$python" tests/results.py counted "$preset stress" "$status" "$out" >>"$results"
  return $status
}

# simulation SCHEDULES
simulation() {
  local name report status failure=0
  if ! build_targets release sim_test traffic_test faults_test; then
    failed "simulation" 1
    return 1
  fi
  for name in sim_test traffic_test faults_test; do
    report=$PWD/$logs/$name.json
    MERIDIAN_SIM_SCHEDULES=$1 "build/release/bin/$name" --gtest_output="json:$report"
    status=$?
    "$python" tests/results.py gtest "simulation $name" "$status" "$report" >>"$results"
    if [[ $status -ne 0 ]]; then failure=1; fi
  done
  return $failure
}

# Runs the corpus of one target, and then fuzzes it into a scratch corpus. An input that breaks it stays in $logs.
fuzz_one() {
  local target=$1 name=${1##*/}
  local scratch=build/$build/fuzzed/$name
  mkdir -p "$scratch"
  if timeout --foreground $((seconds + 120)) "$target" -seed="$seed" -max_total_time="$seconds" -timeout=10 \
    -rss_limit_mb=2048 -artifact_prefix="$logs/$name-" -print_final_stats=1 "$scratch" \
    "tests/fuzz/corpus/${name%_fuzz}" >"$logs/fuzz-$name.log" 2>&1; then
    passed "fuzz $name" 1
  else
    failed "fuzz $name" 1 "see $logs/fuzz-$name.log"
    printf '%s failed:\n' "$name"
    show_cause "$logs/fuzz-$name.log"
    return 1
  fi
}

# fuzz_all BUILD SECONDS SEED: the targets share the time equally.
fuzz_all() {
  local build=$1 seed=$3 targets=(build/"$1"/bin/*_fuzz) seconds
  seconds=$(($2 * jobs / ${#targets[@]}))
  if [[ $seconds -eq 0 ]]; then seconds=1; fi # to libFuzzer, 0 means no limit
  stage "fuzz: ${#targets[@]} targets, ${seconds}s each" in_parallel "$jobs" fuzz_one "${targets[@]}"
}

# search WHAT SECONDS COMMAND...: runs rounds of the command, each with the next $round from 0 on and with MERIDIAN_SEED set to
# $first_seed + $round. It stops after a failure, so that the logs stay, or when another round would exceed the time.
search() {
  local what=$1 budget_s=$2 began=$SECONDS round=0 status=0
  shift 2
  while [[ $status -eq 0 ]] && ((round == 0 || (SECONDS - began) * (round + 1) / round < budget_s)); do
    echo "round $round, seed $((first_seed + round))"
    MERIDIAN_SEED=$((first_seed + round)) "$@" || status=1
    round=$((round + 1))
  done
  noted "$part" "$round x $what in $((SECONDS - began)) s; MERIDIAN_SEED=$((first_seed + round - 1)) repeats the last round"
  return $status
}

# on_each_core FUNCTION: calls it with a different number on each core. The numbers follow from MERIDIAN_SEED.
on_each_core() {
  local numbers
  mapfile -t numbers < <(seq $((MERIDIAN_SEED * jobs)) $((MERIDIAN_SEED * jobs + jobs - 1)))
  in_parallel "$jobs" "$1" "${numbers[@]}"
}
