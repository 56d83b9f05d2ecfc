# shellcheck shell=bash disable=SC2034
# What `.ci/labs --touched` runs. A changed path belongs to one area, and an area has fixed cases: short parts of the
# labs, with fixed seeds. Cases run one at a time, so their costs add up and none disturbs another's timing.
# A cost is the time in seconds on two idle processors, once tools and images are installed.

shopt -s extglob

# Both limits include the build. tests/integration/ci_test.ts holds the tables to them.
AREA_LIMIT_S=900
TOTAL_LIMIT_S=2700
BUILD_S=60

declare -a cases=()
declare -A cost_of=() lab_of=() command_of=()

# fixed NAME COST SUITE COMMAND…: declares a case, which gets the tools and images of SUITE. No word may contain a space.
fixed() { cases+=("$1") cost_of[$1]=$2 lab_of[$1]=$3 command_of[$1]=${*:4}; }

fixed sim-combined 40 tests/sim simulation --combined --seeds 150 --jobs 2
fixed sim-recovery 15 tests/sim simulation --recovery --seeds 300 --jobs 2
fixed sim-overlap 40 tests/sim simulation --overlap --seeds 100 --jobs 2
fixed orderings 30 tests/sim/explore exploration --budget 1 --jobs 2

fixed switch 45 tests/integration test_files tests/integration/agent/{inherited_switch,self_fencing}_test.ts \
  tests/integration/os/{dead_mans_switch,program_fence,supervisor,switch_fencing}_test.ts
fixed aws-calls 30 tests/integration test_files tests/integration/aws/{final_lease_check,store_client,writing}_test.ts \
  tests/integration/plugins/{aws_secondary_ip,aws_stop}_test.ts
fixed programs 10 tests/integration test_files tests/integration/plugins/{http,nagios,script}_test.ts
fixed demotion 20 tests/integration test_files tests/integration/plugins/mirror_demotion_test.ts
fixed every-key 20 tests/integration test_files tests/integration/config/every_key_test.ts
fixed what-if 20 tests/integration test_files tests/integration/{cli/simulate,whatif/advice}_test.ts

fixed stops 105 tests/e2e/agents test_files tests/e2e/agents/{crash,failed_stop,fence,pause}_test.ts
fixed volume 20 tests/e2e/agents test_files tests/e2e/agents/volume_failover_test.ts
fixed apply 65 tests/e2e/agents test_files tests/e2e/agents/{apply_back,apply_two}_test.ts
fixed reports 60 tests/e2e/agents test_files tests/e2e/agents/{history,notify,preflight,status}_test.ts
fixed tools 60 tests/e2e/agents test_files tests/e2e/agents/{drill,init}_test.ts
fixed drop-ins 10 tests/e2e/agents test_files tests/e2e/agents/{drop_in_cluster,examples}_test.ts
fixed docs 75 tests/e2e/agents test_files tests/e2e/agents/{docs_commands,from_keepalived,plugin_cli}_test.ts

fixed executable 30 tests/e2e/build test_files tests/e2e/build/{executable,packages}_test.ts
fixed witnesses 40 tests/interop/independent test_files tests/interop/independent/{conformance,witness}_test.ts
fixed moto 40 tests/interop/independent test_files tests/interop/independent/moto_failover_test.ts
fixed aws-explain 20 tests/integration/environment test_files tests/integration/environment/explain/guide_rows_test.ts
fixed template 20 tests/interop/independent test_files tests/interop/independent/cloudformation_test.ts
fixed databases 20 tests/interop/protocols test_files tests/interop/protocols/{mariadb,postgresql}_test.ts
fixed redis 100 tests/interop/protocols test_files tests/interop/protocols/{redis,redis_switchovers,tcp}_test.ts
fixed ocf-failover 20 tests/interop/ocf test_files tests/interop/ocf/failover_test.ts
fixed bgp-failover 30 tests/interop/bgp test_files tests/interop/bgp/failover_test.ts
fixed browser 30 tests/e2e/console test_files tests/e2e/console/cluster_test.ts

fixed network-faults 30 tests/lab/network namespaces --faults 4 --seed 1
fixed readme 130 tests/lab/systemd test_files tests/lab/systemd/start_test.ts
fixed redis-recipe 180 tests/lab/systemd test_files tests/lab/systemd/redis_test.ts
fixed unit-fence 65 tests/lab/systemd test_files tests/lab/systemd/service_fence_test.ts
fixed unit-shapes 100 tests/lab/shapes program --seed 1 --events partition,agent-kill \
  --only simple,socket,binds-to,required-daemon,su-login-script,exec
fixed episodes 70 tests/lab/campaign program --from 1 --episodes 6
fixed aws-episodes 80 tests/lab/campaign program --aws --replay 1,2,3,6,7,8
fixed real-services 65 tests/lab/services program --only postgresql,container --events move,crash,cut
fixed nginx-typos 210 tests/lab/typos test_files tests/lab/typos/nginx_test.ts
fixed mirror-faults 270 tests/lab/mirror program --only move,replaced-primary-reconnects,mirror-is-cut
fixed storage-fence 50 tests/lab/kernel test_files tests/lab/kernel/storage_fence_test.ts
fixed windows-service 85 tests/lab/windows test_files tests/lab/windows/service_test.ts
fixed windows-os 200 tests/lab/windows test_files tests/lab/windows/source_test.ts
fixed windows-shapes 75 tests/lab/shapes program --system windows --events hang,long-outage,redeploy --only quick

declare -A cases_of=(
  [engine]="sim-combined sim-recovery sim-overlap orderings stops apply network-faults unit-shapes episodes mirror-faults"
  [simulator]="sim-combined sim-recovery sim-overlap orderings what-if"
  [agent]="switch stops apply reports network-faults unit-shapes episodes mirror-faults windows-service"
  [os]="switch programs stops network-faults unit-fence unit-shapes real-services storage-fence windows-os"
  [windows]="windows-service windows-os windows-shapes"
  [config]="every-key apply episodes nginx-typos"
  [commands]="reports tools docs episodes"
  [console]="browser"
  [api]="reports browser"
  [setup]="tools template readme"
  [packaging]="executable readme windows-service"
  [plugin-host]="programs drop-ins volume databases ocf-failover unit-shapes windows-service"
  [aws]="aws-calls stops volume witnesses moto aws-explain aws-episodes"
  [network]="network-faults bgp-failover"
  [service]="programs stops unit-fence unit-shapes episodes real-services windows-service windows-shapes"
  [storage]="demotion volume mirror-faults storage-fence windows-os"
  [checks]="programs databases redis"
  [redis]="redis redis-recipe"
  [ocf]="ocf-failover"
  [recipes]="redis-recipe real-services nginx-typos mirror-faults"
  [examples]="drop-ins docs"
  [docs]="docs"
  [readme]="readme"
  [guests]="unit-fence unit-shapes episodes real-services nginx-typos storage-fence windows-shapes"
  [harness]="switch stops network-faults"
  [none]=""
)

# Prints the area of a path, or fails if it has none. The first match counts, and * also matches /. Product code has
# no default, so that whoever adds a package, a feature or a plugin chooses its cases.
area_of() {
  case $1 in
    README.md) echo readme ;;
    docs/*) echo docs ;;
    *.md | LICENSE | .editorconfig | .python-version | .git@(attributes|ignore) | dist/.gitkeep | bench/*) echo none ;;
    examples/recipes/*) echo recipes ;;
    examples/*) echo examples ;;
    packaging/* | package.json | .github/* | .ci/@(release|windows) | core/features/@(install|selftest)/*) echo packaging ;;

    core/cluster/*) echo engine ;;
    core/@(simulation|features/whatif)/*) echo simulator ;;
    core/@(agent|app|base)/* | core/features/@(feature|mod|registry).ts | main.ts | deno.@(json|lock)) echo agent ;;
    core/@(os/windows|win32)/*) echo windows ;;
    core/os/*) echo os ;;
    core/@(compat|config|features/apply)/*) echo config ;;
    core/@(cli|explain|messages|operations|problems)/* | core/features/@(demo|drill|history|notify|preflight|report)/*)
      echo commands
      ;;
    core/?(http/)console/*) echo console ;;
    core/@(http|status)/*) echo api ;;
    core/features/@(cloudformation|setup)/*) echo setup ;;

    core/aws/* | sandbox/* | plugins/@(aws-*|dynamodb.ts|etcd/*|s3.ts) | plugins/lib/@(aws_|cloud_|*eni|source_dest|witness_)*)
      echo aws
      ;;
    plugins/@(bgp|floating-ip|ping)/* | plugins/lib/@(link|local_address).ts) echo network ;;
    plugins/@(exec|script|service)/* | plugins/lib/service_*) echo service ;;
    plugins/@(filesystem|mirror-disk)/* | plugins/lib/mounted.ts | core/features/mirror/*) echo storage ;;
    plugins/@(http|mysql|postgresql|sql-server|tcp)/* | plugins/nagios.ts | plugins/lib/@(ca_file|database_*|password).ts) echo checks ;;
    plugins/redis/*) echo redis ;;
    plugins/ocf/*) echo ocf ;;
    core/@(drop_ins|plugin|features/plugin_kit)/* | plugins/lib/* | plugins/mod.ts) echo plugin-host ;;

    # A changed test file of a lab becomes a case of its own.
    tests/*_test.ts?(.snap) | tests/sim/scenarios/*.txt | tests/@(unit/quick|e2e/releases|lab/@(overload|route|scorecard))/*)
      echo none
      ;;
    tests/sim/*) echo simulator ;;
    tests/lab/shapes/@(api_*|region.ts) | tests/kit/guests/sandbox.ts | tests/interop/independent/*) echo aws ;;
    tests/lab/?(shapes/)windows/*) echo windows ;;
    tests/@(kit/guests|lab/@(campaign|services|shapes|systemd|typos))/*) echo guests ;;
    tests/lab/@(kernel|mirror)/*) echo storage ;;
    tests/@(interop/bgp|lab/network)/*) echo network ;;
    tests/e2e/build/*) echo packaging ;;
    tests/interop/protocols/*) echo checks ;;
    tests/@(e2e/console|interop/ocf)/*) cut -d / -f 3 <<<"$1" ;;
    tests/* | .ci/*) echo harness ;;
    *) return 1 ;;
  esac
}

# Prints the cost of a changed test file that no selected case runs.
cost_of_file() {
  case $1 in
    tests/@(e2e/agents/release_scenarios|lab/kernel/mirror_disk)_test.ts) echo 600 ;;
    tests/lab/typos/* | tests/interop/protocols/redis_cluster_test.ts) echo 360 ;;
    tests/lab/*) echo 120 ;;
    tests/integration/*) echo 20 ;;
    *) echo 60 ;;
  esac
}
