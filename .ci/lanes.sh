# shellcheck shell=bash
# The parts that .ci/run and .ci/labs share: installing tools, running lanes, and the count on the last line.
# Both run as root on Debian with Node 26 and npm, from the root of the repository.

deno() { npx -y deno@2.9.6 "$@"; }

# Sets of packages for `needs`.
# shellcheck disable=SC2034
declare -a NETWORK=(iproute2 nftables iputils-ping perl) COMPILER=(gcc libc6-dev) \
  INTEGRATION=(prometheus powershell bird2 monitoring-plugins-basic) ENVIRONMENT=(zsh fish groff powershell)

# Prepares a run.
begin() {
  export NO_COLOR=1 DENO_NO_UPDATE_CHECK=1
  # A test that lacks root or a program fails here instead of being skipped (tests/kit/needs.ts).
  export BATON_TEST_ALL=1
  unset RUST_BACKTRACE BATON_EXECUTABLE
  scratch=$(mktemp -d) || exit 1
  declare -gA background=()
  # Downloads keep the disk busy for minutes, and agents rightly act on a slow disk. Tests that are about something
  # else get their directories in memory. /dev/shm won't do: Deno denies drop-ins access below /dev.
  memory=$(mktemp -d) || exit 1
  mount -t tmpfs -o mode=1777,size=4g tmpfs "$memory" || chmod 1777 "$memory"
  trap 'kill "${background[@]}" 2>/dev/null; umount -l "$memory" 2>/dev/null; rm -rf "$scratch" "$memory"' EXIT
  # Lanes that start together must not each install Deno.
  lane "Deno" deno --version
}

# Installs those of these packages that are missing: Debian's, and PowerShell, MySQL, sqlcmd and Valkey from conda-forge.
needs() {
  local package missing=()
  for package in $(printf '%s\n' "$@" | sort -u); do
    if [ "$package" = powershell ]; then
      command -v pwsh >/dev/null && continue
      lane "install PowerShell" micromamba create -y -p "$scratch/powershell" -c conda-forge powershell=7.6.6
      PATH="$PATH:$scratch/powershell/bin"
    elif [ "$package" = mysql ]; then
      [ -n "${BATON_TEST_MYSQL:-}" ] && continue
      lane "install MySQL" micromamba create -y -p "$scratch/mysql" -c conda-forge mysql-server=9.6.0 mysql-client=9.6.0
      # The server refuses to run as root.
      chmod o+x "$scratch"
      export BATON_TEST_MYSQL=$scratch/mysql/bin
    elif [ "$package" = sqlcmd ]; then
      [ -n "${BATON_TEST_SQLCMD:-}" ] && continue
      lane "install sqlcmd" micromamba create -y -p "$scratch/sqlcmd" -c conda-forge go-sqlcmd=1.10.0
      export BATON_TEST_SQLCMD=$scratch/sqlcmd/bin/sqlcmd
    elif [ "$package" = valkey ]; then
      [ -n "${BATON_TEST_VALKEY:-}" ] && continue
      lane "install Valkey" micromamba create -y -p "$scratch/valkey" -c conda-forge valkey-server=9.1.0
      chmod o+x "$scratch"
      export BATON_TEST_VALKEY=$scratch/valkey/bin
    elif [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" != installed ]; then
      missing+=("$package")
    fi
  done
  if [ ${#missing[@]} -gt 0 ]; then lane "install ${missing[*]}" apt_install "${missing[@]}"; fi
}
apt_install() {
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 install -y -qq --no-install-recommends "$@"
}

# Adds to the count of passed and failed tests. Lanes also run in subshells.
count() { echo "$1 $2 $name" >>"$scratch/counts"; }

# Prints how long a lane took, and when it ended.
took() { echo "$((SECONDS - start)) s, until minute $((SECONDS / 60))"; }

# Runs a lane (one step of the gate or of a lab) that counts as one test.
lane() {
  local name=$1 log=$scratch/$BASHPID.log start=$SECONDS
  shift
  echo "== $name"
  if "$@" </dev/null >"$log" 2>&1; then
    count 1 0
    tail -n 4 "$log"
    echo "ok: $name ($(took))"
  else
    count 0 1
    tail -n 120 "$log"
    tail -n 25 "$log" >>"$scratch/errors"
    echo "FAILED: $name ($(took))"
  fi
}

# Runs a suite that prints its own count.
suite() {
  local name=$1 log=$scratch/$BASHPID.log start=$SECONDS
  shift
  echo "== $name"
  "$@" </dev/null >"$log" 2>&1
  local status=$? passed failed
  read -r passed failed < <(sed -nE -e 's/^(ok|FAILED) \| ([0-9]+) passed.*\| ([0-9]+) failed.*/\2 \3/p' \
    -e 's/^([0-9]+) passed, ([0-9]+) failed.*/\1 \2/p' "$log" | tail -n 1) || passed=0 failed=1
  # A run that exits with an error has failed, even if no test has.
  if [ $status -ne 0 ] && [ "$failed" -eq 0 ]; then failed=1; fi
  count "$passed" "$failed"
  if [ "$failed" -ne 0 ]; then
    grep -vx '[.,]' "$log" | tail -n 200
    grep -F ' => ./tests/' "$log" | sort -u >>"$scratch/errors"
    grep -E -A 24 '^error: [A-Z]\w*:|FAILED: |^Caused by' "$log" | head -n 40 >>"$scratch/errors"
  else
    grep -E '^(figure|[0-9]+ requests|\w+_test\.ts: )' "$log"
  fi
  echo "$passed passed, $failed failed: $name ($(took))"
}

# Runs a suite of `deno test`, and prints its slowest files.
tests() {
  local report
  report=$(mktemp -p "$scratch")
  suite "$@" --junit-path="$report"
  if [ -s "$report" ]; then deno run -A .ci/slowest.ts "$report"; fi
}

# files PLACE JOBS: runs the test files of a place (.ci/places.sh), JOBS at a time.
files() {
  local found
  mapfile -t found < <(files_of "$1")
  # Without files, Deno would run all that it finds.
  if [ ${#found[@]} -eq 0 ]; then
    echo "no test file has the place $1"
    return 1
  fi
  DENO_JOBS=$2 deno test -A --no-check --parallel --reporter=dot "${found[@]}" "${@:3}"
}

# Runs a command with its temporary directories in memory.
in_memory() { TMPDIR=$memory "$@"; }

# beside NAME COMMAND…: starts lanes in the background.
beside() {
  { "${@:2}"; : >"$scratch/${1//\//-}.done"; } >"$scratch/${1//\//-}.out" 2>&1 &
  background[$1]=$!
}

# Waits for each named background lane, and prints its output.
arrive() {
  local one
  for one in "$@"; do
    wait "${background[$one]}"
    unset "background[$one]"
    cat "$scratch/${one//\//-}.out"
    [ -e "$scratch/${one//\//-}.done" ] || lane "$one: all of its lanes have run" false
  done
}

# Builds the executable, for all targets or with the options given. Later lanes test this one.
build() {
  lane "build ${*:-for all targets}" deno task build --runtime registry --out "$scratch/dist" "$@"
  export BATON_EXECUTABLE=$scratch/dist/baton-linux-x64
}

# Lists the failures again, prints the count, and fails if a test has.
finish() {
  if [ -s "$scratch/errors" ]; then echo "== the errors again" && cut -c 1-200 "$scratch/errors" | head -n 80; fi
  sed -nE 's/^[0-9]+ ([1-9][0-9]*) /\1 failed in: /p' "$scratch/counts"
  echo "all lanes: $((SECONDS / 60)) min $((SECONDS % 60)) s"
  awk '{ passed += $1; failed += $2 } END { print passed " passed, " failed " failed"; exit failed != 0 }' "$scratch/counts"
}
