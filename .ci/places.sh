# shellcheck shell=bash
# Two tables: where each test file runs, and which labs a changed path can affect. In patterns, * also matches /.

shopt -s extglob

# Prints the place of a test file: a part of the gate (gate-…), or a lab. Every file has one; the first match counts.
place_of() {
  local file=${1#tests/}
  case ${file%_test.ts} in
    scenarios/*/*) echo gate-integration ;;
    unit/* | scenarios/* | smoke/*) echo gate-quick ;;
    releases/*) echo gate-releases ;;

    # These assert a real duration, or depend on one.
    integration/agent/@(check_leftovers|inherited_switch|interconnect|power_log|self_fencing|switch_pid_files|unreadable_peer) | \
      integration/aws/@(assume_role|deadline|final_lease_check|route53_client|store_client|writing) | integration/http/events | \
      integration/os/@(dead_mans_switch|marked_processes|power|program_fence|slow_start|supervisor|switch_plan) | \
      integration/plugins/@(aws_secondary_ip|aws_stop|aws_times|http|persist|script) | \
      integration/preflight/*) echo integration ;;
    # These are too slow for the gate, or need a large tool.
    integration/cli/@(endless|output_width|progress) | integration/cluster/adopt_chain | integration/config/every_key | \
      integration/history/truth | integration/http/promtool | integration/os/@(*_namespace|powershell_syntax|windows_volumes) | \
      integration/plugins/@(drop_in_powershell|mirror_demotion|nagios) | integration/task_help) echo integration ;;
    integration/agent/@(process_tracking|stalled_start) | integration/os/@(switch_fencing|switch_last_resort|unit_fence_fork)) echo integration ;;
    # These simulate for many seconds.
    integration/agent/many_servers | integration/cli/simulate | integration/cluster/fork | integration/history/size | \
      integration/whatif/@(advice|present)) echo integration ;;
    # These wait for the real deadlines of AWS calls. The gate has the suites of plugins/sandbox on an EC2 in memory.
    integration/plugins/@(aws_ebs_conformance|sandbox)) echo integration ;;
    integration/*) echo gate-integration ;;

    e2e/@(cli|exit_status|failover|freeze|maintenance|restart|self_fencing|witness_partition)) echo gate-agents ;;
    e2e/*) echo agents ;;
    build/@(bundle|failover)) echo gate-executable ;;
    build/*) echo build ;;

    kernel/*/*) echo other ;;
    sim/* | explore/*) echo simulator ;;
    bgp/* | console/* | disk/* | environment/* | independent/* | kernel/* | ocf/* | protocols/* | systemd/* | typos/* | \
      windows/*)
      echo "${file%%/*}"
      ;;
    *) echo other ;;
  esac
}

# Prints the test files of a place.
files_of() {
  local file
  find tests -name '*_test.ts' | LC_ALL=C sort | while read -r file; do
    if [ "$(place_of "$file")" = "$1" ]; then echo "$file"; fi
  done
}

# Prints the labs that a change of this path can affect. The first match counts, and an unknown path affects all.
labs_for() {
  case $1 in
    tests/*_test.ts) place_of "$1" | grep -v ^gate- || true ;;
    README.md) echo agents independent systemd ;;
    examples/recipes/*) echo agents independent protocols systemd kernel services services-kernel typos ;;
    package.json | .github/* | .ci/@(release|windows)) echo build ;;
    docs/* | examples/*) echo agents console integration independent ;;
    *.md | LICENSE | .editorconfig | .git@(attributes|ignore) | .ci/run | tests/scenarios/*.txt) ;;
    bench/* | tests/@(overload|quick|releases)/*) ;;

    core/cluster/*) echo simulator explorer integration agents disk mirror namespaces demo services services-kernel shapes campaign ;;
    core/@(simulation|features/whatif/model)/* | tests/@(sim|explore|scenarios)/*) echo simulator explorer integration ;;
    core/console/* | core/http/console/* | tests/console/*) echo console ;;
    core/@(os/windows|win32)/* | tests/windows/*) echo integration windows ;;
    core/@(aws|features/notify)/*) echo mutants integration environment agents independent demo ;;
    core/@(http|status)/*) echo mutants integration agents independent console flood shapes ;;
    core/@(drop_ins|plugin)/*) echo mutants integration environment agents build ocf protocols windows services shapes campaign ;;
    core/features/history/outage/*) echo mutants integration environment agents build independent console demo services ;;
    core/@(cli|operations|problems)/* | core/features/preflight/*)
      echo mutants integration environment agents build independent console demo shapes campaign
      ;;
    core/@(app|compat|config|explain|messages)/* | \
      core/features/@(cloudformation|plugin_kit|report|setup|whatif)/*)
      echo mutants integration environment agents build independent console demo
      ;;
    plugins/*@(drbd|mirror)*) echo integration independent kernel mirror services-kernel ;;
    plugins/*@(bgp|bird|route_server)*) echo integration bgp ;;
    plugins/ocf/*) echo integration ocf shapes ;;
    plugins/@(mysql|postgresql)/*) echo integration protocols services ;;
    plugins/*) echo mutants integration agents independent protocols bgp systemd kernel namespaces services shapes campaign ;;
    packaging/*) echo environment build systemd windows ;;

    tests/@(bgp|build|disk|environment|flood|independent|ocf|protocols|systemd|typos)/*) cut -d / -f 2 <<<"$1" ;;
    tests/services/scorecard/*) ;;
    tests/services/shapes/*) echo shapes campaign ;;
    tests/services/*) echo services services-kernel shapes campaign typos ;;
    tests/kernel/*) echo kernel mirror services-kernel ;;
    tests/guests/*) echo systemd kernel mirror services services-kernel shapes campaign typos ;;
    tests/mutation/*) echo mutants ;;
    tests/@(conformance|integration|unit)/*) echo integration environment agents independent windows ;;
    *) echo all ;;
  esac
}
