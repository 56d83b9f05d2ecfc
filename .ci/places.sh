# shellcheck shell=bash
# Where each test file runs. In patterns, * also matches /.

shopt -s extglob

# Prints the place of a test file: a part of the gate (gate-…), or its suite, which is then a lab. Fails for a file
# outside the suites. The first match counts.
place_of() {
  local file=${1#tests/}
  case ${file%_test.ts} in
    sim/scenarios/*/*) echo gate-integration ;;
    unit/* | sim/scenarios/* | e2e/smoke/*) echo gate-quick ;;
    e2e/releases/mixed_three) echo tests/e2e/releases ;;
    e2e/releases/*) echo gate-releases ;;
    integration/environment/*) echo tests/integration/environment ;;

    # These assert a real duration, or depend on one.
    integration/agent/@(check_leftovers|inherited_switch|interconnect|power_log|self_fencing|switch_pid_files|unreadable_peer) | \
      integration/aws/@(assume_role|deadline|final_lease_check|route53_client|store_client|writing) | integration/http/events | \
      integration/os/@(dead_mans_switch|marked_processes|power|program_fence|slow_start|supervisor|switch_plan) | \
      integration/plugins/@(aws_secondary_ip|aws_stop|aws_times|http|persist|script) | \
      integration/preflight/*) echo tests/integration ;;
    # These are too slow for the gate, or need a large tool.
    integration/cli/@(endless|output_width|progress) | integration/cluster/adopt_chain | integration/config/every_key | \
      integration/history/truth | integration/http/promtool | integration/os/@(*_namespace|powershell_syntax|windows_volumes) | \
      integration/plugins/@(drop_in_powershell|mirror_demotion|nagios) | integration/task_help) echo tests/integration ;;
    integration/agent/@(process_tracking|stalled_start) | integration/os/@(switch_fencing|switch_last_resort|unit_fence_fork)) echo tests/integration ;;
    # These simulate for many seconds.
    integration/agent/many_servers | integration/cli/simulate | integration/cluster/fork | integration/history/size | \
      integration/whatif/@(advice|present)) echo tests/integration ;;
    # These wait for the real deadlines of AWS calls. The gate has the suites of plugins/sandbox on an EC2 in memory.
    integration/plugins/@(aws_ebs_conformance|sandbox)) echo tests/integration ;;
    integration/*) echo gate-integration ;;

    e2e/agents/@(cli|exit_status|failover|freeze|maintenance|restart|self_fencing|witness_partition)) echo gate-agents ;;
    e2e/build/@(bundle|failover)) echo gate-executable ;;

    sim/explore/*) echo tests/sim/explore ;;
    sim/*) echo tests/sim ;;
    e2e/@(agents|build|console)/* | interop/@(bgp|independent|ocf|protocols)/* | lab/windows/* | \
      lab/@(disk|kernel|systemd|typos)/+([^/]))
      cut -d / -f -3 <<<"$1"
      ;;
    *) return 1 ;;
  esac
}

# Prints the test files of a place.
files_of() {
  local file
  find tests -name '*_test.ts' | LC_ALL=C sort | while read -r file; do
    if [ "$(place_of "$file")" = "$1" ]; then echo "$file"; fi
  done
}
