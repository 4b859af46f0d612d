# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154  # the files of this folder share their variables
# Selects and runs the unit tests.

# The binaries of unit tests that this run takes from a configured build. The folder bin/ may hold older ones too.
unit_test_names() {
  local name
  if [[ $1 == tsan ]]; then
    printf '%s\n' edge_test control_plane_test net_test ssd_test # their code runs on several threads at once
    return
  fi
  for name in $(ninja -C "build/$1" -t query tests/unit_tests | sed -n 's|^ *bin/||p'); do
    # Its fleets are simulations. A quick run leaves them out, and only a soak runs them under sanitizers too.
    if [[ $name == health_test && (-n ${MERIDIAN_QUICK:-} || ($1 == asan-ubsan && $soak == false)) ]]; then continue; fi
    # The release build runs these, and scenarios run the same programs under sanitizers.
    if [[ $name =~ ^(cli|control_plane)_test$ && $1 == asan-ubsan && $soak == false ]]; then continue; fi
    echo "$name"
  done
}

# What one binary may take.
readonly unit_test_limit_s=900

# Slow tests in which a sanitizer has nothing to find.
# These compute hit ratios or fill a table to its limit, with code that smaller tests run too. A quick run leaves them out as well.
only_counting='MissRatioCurve.FollowsRealCaches*:Experiment.OursIsTheBest*:State.HasRoomFor*:State.OldPurgesGo*'
only_counting+=':KeyMemory.RemembersTheNewest:SiteNames.AsManyAs*:TopKeys.FindsTheTop*:Ring.OneEdgeOfTen*'
only_counting+=':MissRatioCurve.IsExactWhen*:Experiment.NobodyPasses*:Generators.HaveTheirShares:ResolverTest.ManyNames*'
# These repeat over many simulated minutes what other tests do once.
repeating_fleets='Failover.ComingAndGoing*:Fleet.ComingAndGoing*:Fleet.IsWellWhenAll*:Failover.AllClientsReturn*'
# These do all their work on one thread.
one_thread='State.*:KeyMemory.*:SqliteFileTest.*:SeriesBook.*:SiteNames.*:PageFileTest.LivingSlices*'
one_thread+=':*/RamTierModel.*:PurgeIndex.EqualsWhat*:PurgeExpression.*:StalledSources.ManySlowReadersOfABodyThatIsNotStored'
one_thread+=':AdaptiveFifo.*:Admission.*:CountingAdmission/*:HotObjects.TheHotOnes*:MapControllerTest.*:RamTier.*:Ram/TierContract/*'
one_thread+=':StoredObjectTest.*:Belady.*:Classics.*:Generators.*:TwoLevel.*:Report.*:Replay/*:Experiment.*:SsdBuffers.*:SsdIndex.*'
# These repeat what the other tests of the SSD tier do with its threads.
repeating_ssd='SsdCrash.*:SsdDamage.*:SsdKill.*:SsdRestart.KeysAre*:SsdRemoval.*'
# These repeat one operation at many random points. Only a soak runs them under AddressSanitizer too.
random_points='SsdCrash.TheSameWhileTheLogGoesRound:SsdKill.AtRandomMoments:PurgeRetention.EveryDiscardedPurge*'
declare -A left_out=([asan-ubsan]=$only_counting:$repeating_fleets [tsan]=$only_counting:$one_thread:$repeating_ssd)

# One part of a test binary, "BINARY PART PARTS": its cases go to $results by its own report. A crash leaves no report and
# counts as a failure.
unit_test() {
  local binary part parts run=() name report log status excluded=${left_out[$preset]:-}
  read -r binary part parts <<<"$1"
  name=$preset-${binary##*/}-$part
  report=$PWD/$logs/$name.json log=$logs/$name.log
  mapfile -t run < <(launcher "$preset")
  # Only a soak tries all seeds of the simulated fleets.
  if [[ $binary == */health_test && $soak == false ]]; then run+=(env MERIDIAN_QUICK=1); fi
  if [[ $preset == asan-ubsan && $soak == false ]]; then excluded+=:$random_points; fi
  if [[ -n ${MERIDIAN_QUICK:-} ]]; then excluded+=:$only_counting; fi
  rm -f "$report"
  GTEST_TOTAL_SHARDS=$parts GTEST_SHARD_INDEX=$part timeout --foreground "$unit_test_limit_s" \
    "${run[@]+"${run[@]}"}" "$binary" --gtest_output="json:$report" \
    --gtest_filter="-$excluded" >"$log" 2>&1
  status=$?
  "$python" tests/results.py gtest "$preset ${binary##*/}" "$status" "$report" >>"$results"
  [[ $status -eq 0 ]] && return
  printf '%s\n' "$name failed:"
  # Without the passed tests, the last line names a test that has hung or crashed.
  sed -i -E '/^\[ RUN /{$!N;/\n\[ +OK /d};/^(\[-+\]|$)/d' "$log"
  show_cause "$log"
  return 1
}

# Many cases wait for timers or for other processes, so more of them run at once than there are processors.
unit_tests() {
  local preset=$1 names name part work=()
  mapfile -t names < <(unit_test_names "$preset")
  if [[ ${#names[@]} -eq 0 ]]; then
    failed "$preset: unit tests" 1 "the build names no binary of unit tests"
    return 1
  fi
  # Parts of different binaries run side by side: all parts of one binary tend to wait at the same time.
  for part in 0 1 2 3; do
    for name in "${names[@]}"; do work+=("build/$preset/bin/$name $part 4"); done
  done
  in_parallel $((2 * jobs)) unit_test "${work[@]}"
}
