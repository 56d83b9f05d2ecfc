# shellcheck shell=bash disable=SC2034,SC2154
# Selects, lists and runs the cases of .ci/cases.sh for `.ci/labs --touched`.

declare -a selection=() left_out=()
declare -A selected_by=()
total_s=$BUILD_S

# Prints the paths that are new or have changed since the merge base of HEAD and $1.
changed_since() {
  local base git=(git -c core.quotePath=false)
  base=$(git merge-base "$1" HEAD) && "${git[@]}" diff --name-only --no-renames "$base" &&
    "${git[@]}" ls-files --others --exclude-standard
}

select_case() { selection+=("$1") total_s=$((total_s + ${cost_of[$1]})); }

# Selects the cases of the areas of these paths. Fails if a path has no area.
select_areas() {
  local path area one status=0
  local -A seen=()
  for path in "$@"; do
    if area=$(area_of "$path"); then
      [[ -v seen[$area] ]] || for one in ${cases_of[$area]}; do selected_by[$one]+=" $area"; done
      seen[$area]=1
    # A removed path may have taken its rule with it.
    elif [ -e "$path" ]; then
      echo ".ci/labs: \"$path\" belongs to no area; add it to area_of in .ci/cases.sh" >&2
      status=1
    fi
  done
  for one in "${cases[@]}"; do if [[ -v selected_by[$one] ]]; then select_case "$one"; fi; done
  return $status
}

# Adds the labs' test files among these paths. Those of one lab count as an area; what exceeds a limit is left out.
select_files() {
  local path lab cost_s one covered=" "
  local -A lab_s=()
  for one in "${selection[@]}"; do covered+="${command_of[$one]} "; done
  for path in "$@"; do
    [[ $path = tests/*_test.ts && -e $path ]] || continue
    # These run under Wine, started by another file.
    if [[ $path = tests/lab/windows/*/* ]]; then path=tests/lab/windows/source_test.ts; fi
    # The gate fails for a file that has no place.
    lab=$(place_of "$path") || continue
    [[ $lab != gate-* && $covered != *" $path "* ]] || continue
    covered+="$path " cost_s=$(cost_of_file "$path")
    fixed "$path" "$cost_s" "$lab" test_files "$path"
    if ((total_s + cost_s > TOTAL_LIMIT_S || BUILD_S + ${lab_s[$lab]:-0} + cost_s > AREA_LIMIT_S)); then
      left_out+=("$path")
    else
      lab_s[$lab]=$((${lab_s[$lab]:-0} + cost_s)) selected_by[$path]=" changed"
      select_case "$path"
    fi
  done
}

print_left_out() {
  local path
  for path in "${left_out[@]}"; do echo "NOT RUN: $path exceeds the time limit; run .ci/labs ${lab_of[$path]}"; done
}

print_selection() {
  local one
  [ ${#selection[@]} -gt 0 ] || return 0
  printf '%-16s %4d s\n' build "$BUILD_S"
  for one in "${selection[@]}"; do printf '%-16s %4d s %s\n' "$one" "${cost_of[$one]}" "${selected_by[$one]}"; done
  printf '%-16s %4d s  %d min\n' total "$total_s" $(((total_s + 59) / 60))
  print_left_out
}

# The commands of cases. `current` is the name of the running case.
simulation() { lane "$current" deno task sim "$@"; }
exploration() { lane "$current" deno task suite tests/sim/explore "$@"; }
program() { suite "$current" deno task suite "${lab_of[$current]}" "$@"; }
namespaces() { program --executable "$BATON_EXECUTABLE" "$@"; }

# Runs test files in the way that their lab does.
test_files() {
  local file test=(tests "$current" deno test -A --no-check --reporter=dot)
  case ${lab_of[$current]#tests/} in
    # A file starts up to two kernels, and more would overload two processors.
    lab/kernel | lab/typos) for file in "$@"; do program --jobs 1 --only "${file##*/}"; done ;;
    lab/systemd) for file in "$@"; do program --only "${file##*/}"; done ;;
    lab/windows) for file in "$@"; do program --programs "$scratch/dist" --only "${file##*/}"; done ;;
    e2e/agents | integration) DENO_JOBS=2 in_memory "${test[@]}" --parallel "$@" ;;
    interop/bgp | interop/protocols | e2e/console | integration/environment) in_memory "${test[@]}" "$@" ;;
    *) "${test[@]}" "$@" ;;
  esac
}

# timed NAME COST COMMAND…: runs the command, and notes its real time beside the declared one.
timed() {
  local began_s=$SECONDS
  "${@:3}"
  printf '%6d s %6d s  %s\n' $((SECONDS - began_s)) "$2" "$1" >>"$scratch/times"
}

run_cases() {
  local current words
  timed build "$BUILD_S" build_wanted
  for current in "${selection[@]}"; do
    read -ra words <<<"${command_of[$current]}"
    timed "$current" "${cost_of[$current]}" "${words[@]}"
  done
}

run_selection() {
  export BATON_TEST_SEED=1
  timed total "$total_s" run_cases
  echo "    real declared"
  cat "$scratch/times"
  print_left_out
}
