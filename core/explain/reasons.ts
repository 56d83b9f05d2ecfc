/**
 * The catalogue of journal codes, such as `lease-lost`, for `baton explain`: what each means, and what to do about it.
 *
 * @module
 */
import type { ReasonCode } from "../cluster/reasons/code.ts";

/** The entry for one journal code. */
export interface ReasonEntry {
  meaning: string;
  /** The next step; left out if nothing has to be done. */
  todo?: string;
}

/** All journal codes. A code without an entry here is a compile error. */
export const REASONS: Readonly<Record<ReasonCode, ReasonEntry>> = {
  "started": {
    meaning: "The agent has started, or has found a problem during startup that would affect a failover.",
    todo: "If the message contains a numeric code, look it up with `baton explain CODE`.",
  },
  "peer-heard": { meaning: "Another server has become reachable, for the first time or again." },
  "peer-silent": {
    meaning: "This server has received no heartbeat from another server within the failure detection time, and " +
      "considers that server down.",
    todo:
      "Check that the other server and its agent are running, and that UDP port 7710 is allowed in both directions.",
  },
  "peer-late": {
    meaning: "Another server is reachable, but answers heartbeats too slowly to count towards quorum. Its CPU is " +
      "overloaded, or the network is slow. The active server keeps quorum with the vote of a tie-breaker (a ping, " +
      "TCP or HTTP check). To prevent split brain, a failover to the slow server now takes longer.",
    todo: "Find out what is loading the slow server's CPU or network. This cluster counts a ping, TCP or HTTP " +
      "check as a quorum vote. Both servers can win that vote at once, so Baton delays a failover to the slow " +
      "server to prevent split brain. To avoid the delay, replace the check with a witness (a vote stored in S3, " +
      "DynamoDB or etcd). Only one server at a time can win a witness's vote.",
  },
  "peer-unclear": {
    meaning: "Packets that appear to come from another server are unreadable or implausible. Baton ignores their " +
      "content, but assumes that the sender may still be running. If quorum relies on a ping, TCP or HTTP check (a " +
      "tie-breaker), the sender's groups can't fail over until this is resolved.",
    todo: "`baton status` shows the cause. If the server is off, run `baton confirm-stopped SERVER --yes`.",
  },
  "peer-left": {
    meaning: "Another server has left the cluster gracefully. A planned stop should not cost the cluster its " +
      "quorum. So, if necessary, a remaining server casts an extra vote on behalf of the stopped server " +
      "until that server returns.",
  },
  "peer-died": {
    meaning: "The agent on another server has died. That server's dead man's switch (a helper process that outlives " +
      "the agent) has stopped a group and reported this, so the group fails over without waiting for the detection " +
      "time.",
    todo: "To find out why the agent died, run `baton journal` on that server and read its system log.",
  },
  "interconnect": {
    meaning: "The agent rejected, dropped or could not send a packet or request on the interconnect. Repeated " +
      "identical events are logged once, with a count.",
    todo: "Identify the machine at the address in the message. If it is one of the cluster's servers, give it the " +
      "same cluster key and cluster.yaml as the others, or fix its network.",
  },
  "voter-set": {
    meaning: "The cluster.yaml files of two servers list different voters (servers, witness or tie-breakers), or " +
      "have incompatible timing settings. This event is also logged when the files agree again.",
    todo: "Run `baton apply FILE` on one server. `baton status` shows which servers differ.",
  },
  "file": {
    meaning: "A server has received or applied a new cluster.yaml, or has failed to do so.",
    todo: "If a server could not apply the configuration, `baton status` shows why. Fix the cause, and apply the " +
      "configuration again.",
  },
  "key": {
    meaning: "This server's cluster key file has changed, or can't be used.",
    todo: "If the cluster key file (the shared secret that authenticates the servers) can't be used, fix the problem " +
      "that the journal line reports. The running agent continues with the keys that it loaded earlier, but can't " +
      "start again without a valid key file.",
  },
  "tie-breaker-reached": { meaning: "The tie-breaker is reachable." },
  "tie-breaker-lost": {
    meaning: "The tie-breaker (a ping, TCP or HTTP check that counts as one quorum vote) is unreachable, so its vote " +
      "will be missing if a server fails.",
    todo: "Find out why the ping, TCP or HTTP check under `quorum` in cluster.yaml can't reach its target. Fix this " +
      "now, because a failover may need that check's vote for quorum.",
  },
  "witness-reached": { meaning: "The witness is reachable." },
  "witness-lost": {
    meaning: "The witness (a record in S3, DynamoDB or etcd that counts as one quorum vote) is unreachable, so its " +
      "vote will be missing if a server fails.",
    todo: "Restore the connection to the witness store now, before a server fails.",
  },
  "disk-slow": {
    meaning: "This server's disk is slow: saving the cluster state takes more than a quarter of the lease duration " +
      "(`timing.lease`). The server responds slowly to vote requests, so Baton " +
      "prefers other servers for a failover. If the disk hangs, a group fails over when its check fails, or after " +
      "a minute, unless a check gets answers from the service.",
    todo: "Find out what is loading the disk (run `iostat -x 1`; on EC2, check the volume's burst balance), or set " +
      "`state` in cluster.yaml to a directory on another disk.",
  },
  "disk-well": {
    meaning: "This server's disk is no longer slow: the agent can save its cluster state at normal speed again.",
  },
  "fencing": { meaning: "Another server is unreachable, and this server is fencing it (powering it off)." },
  "fence-confirmed": {
    meaning: "Another server is confirmed to be off.",
    todo: "Find out why that server was unreachable before you start it again.",
  },
  "fence-unconfirmed": {
    meaning: "Fencing could not confirm that an unreachable server is off. A failover that requires this " +
      "confirmation keeps waiting.",
    todo: "Verify that the server is off, and then run `baton confirm-stopped SERVER --yes`.",
  },
  "fence-ready": { meaning: "A readiness check shows that fencing would be able to stop the other server if needed." },
  "fence-unready": {
    meaning:
      "A readiness check shows that fencing would not be able to stop the other server, or the check was inconclusive.",
    todo: "Fix the fencing setup now, because a failover may have to wait for fencing to succeed.",
  },
  "state-folder": {
    meaning: "The directory in which the agent saves its cluster state is missing, full or not writable. This event " +
      "is also logged when the directory is usable again.",
    todo: "Move the groups to another server. Then find the cause with `df` and `ls -ld`, free some space or restore " +
      "the directory, and restart the agent.",
  },
  "memory": {
    meaning: "A state file from the agent's previous run is corrupt, missing, or from another machine. The agent " +
      "starts without that saved state.",
    todo: "If you have replaced or restored the disk, no action is needed. Otherwise, check the disk with `baton " +
      "check --here`.",
  },
  "history": {
    meaning: "This server can't write to its event history. Groups are not affected. This event is also logged when " +
      "writing works again.",
    todo: "Check the free space in the state directory with `df`. If that disk is full, the server also can't save " +
      "its quorum votes, which it needs to do for a failover.",
  },
  "notify": {
    meaning: "Notifications from this server can't be delivered to a receiver. The other servers also try to deliver " +
      "them. This event is also logged when delivery works again.",
    todo: "Run `baton notify test` on this server.",
  },
  "swept": {
    meaning: "Startup cleanup is complete: the agent has stopped any of the group's resources that were still " +
      "running on this server from the agent's previous run.",
  },
  "adoption": {
    meaning: "A service was already running when Baton was installed. It keeps running until all servers have " +
      "joined. Baton then takes control of the service without restarting it. If it runs on several servers, Baton " +
      "keeps it on the one that comes first in the group's server list, and stops it on the others.",
  },
  "sweep-failed": {
    meaning: "Startup cleanup failed: the agent could not stop the group's resources that were left on this server " +
      "from the agent's previous run. The group can't start on this server until the cleanup succeeds.",
    todo: "Stop the leftover resources by hand. The agent retries the cleanup every few seconds.",
  },
  "claim": { meaning: "This server is requesting votes in order to acquire and run the group." },
  "claim-lost": {
    meaning: "This server failed to become the group's active server: another server already owns the group, or this " +
      "server received too few votes. This server tries again later.",
  },
  "won": { meaning: "This server has won a majority of the votes, and is now the group's active server." },
  "epoch-raised": {
    meaning: "The active server keeps the group but increases the group's epoch (a counter that rises whenever a " +
      "server takes ownership), because another server has recorded an equal or higher epoch.",
  },
  "granted": { meaning: "This server has voted for another server to run the group." },
  "refused": {
    meaning: "This server has refused to vote for another server to run the group, because the group may still be " +
      "running elsewhere.",
  },
  "activating": { meaning: "The server is starting the group's resources in order." },
  "activated": { meaning: "A resource has started." },
  "activation-failed": {
    meaning: "A resource failed to start. When its retries are exhausted, the group fails over to another server.",
    todo:
      "Look up the message's numeric code with `baton explain CODE`. After you fix the cause, run `baton reset GROUP`.",
  },
  "online": { meaning: "All of the group's resources are running." },
  "deactivating": { meaning: "The server is stopping the group's resources in reverse order." },
  "deactivated": { meaning: "A resource has stopped." },
  "deactivation-failed": {
    meaning: "A resource failed to stop, so it may still be running. Baton then takes the action set in the " +
      "resource's `deactivation.finalAction` (by default, it powers the server off if another one can then serve).",
    todo: "Look up the message's numeric code with `baton explain CODE`. If `finalAction` is `none`, stop the " +
      "resource by hand.",
  },
  "blocked": {
    meaning: "A resource failed to stop, so its group may not start on any server. Powering off the server would not " +
      "help, for example because no other server could take over, or because the resource has never been online.",
    todo: "Fix the cause; Baton keeps retrying the stop. If you have verified that no part of the group " +
      "is running on that server, run `baton unblock GROUP --yes`.",
  },
  "leftovers": {
    meaning: "Processes are still running after their group has stopped, or after a monitor's check has finished.",
    todo: "Make the script stop the processes that it starts. If a resource's processes are meant to keep running, " +
      "set `leftovers: keep` on the resource.",
  },
  "stray": {
    meaning: "A resource is running on a server that is not active for its group. Baton did not start it, and will " +
      "not stop it.",
    todo: "Stop the resource on that server, and find out what started it. Common causes are an enabled systemd unit " +
      "or a package upgrade.",
  },
  "copies": {
    meaning: "The message lists the servers that have an up-to-date replica of a group's mirrored data. Only those " +
      "servers can run the group. If only one is listed, no other server can take over.",
    todo: "If a replica does not catch up, check the mirror and its replication link on both servers.",
  },
  "freeze": {
    meaning: "A group has entered maintenance mode (`baton freeze`) or left it (`baton thaw`), or a newly started " +
      "agent has checked whether a group in maintenance mode is still running.",
    todo: "When the maintenance is finished, run `baton thaw GROUP`.",
  },
  "mirror": {
    meaning: "A group's mirror disk has a problem on this server.",
    todo: "The message states what failed. Run `baton explain 25` for the possible causes.",
  },
  "released": { meaning: "The group has stopped completely on this server, and another server may now acquire it." },
  "lease-lost": {
    meaning: "This server's lease (its time-limited permission to run groups) expired before a majority of the " +
      "voters renewed it, so the server pauses or stops its groups to prevent split brain.",
    todo: "Check that this server can reach the other servers. If cluster.yaml has entries under `quorum`, " +
      "check that it can reach their targets too. Also find out whether the machine stalled.",
  },
  "paused": {
    meaning: "This server has lost quorum and its lease has expired, so Baton has paused the group's processes " +
      "and removed its IP addresses. The group resumes if quorum returns within `maxPause` and no other server has " +
      "taken it over.",
    todo: "Restore this server's connection to the other servers, or to the witness (a vote stored in S3, " +
      "DynamoDB or etcd).",
  },
  "resumed": { meaning: "The paused group is running again, with the same processes and connections." },
  "pause-ended": {
    meaning: "The group was paused when this server lost quorum, and can't resume. Baton kills its processes while " +
      "they are still paused, and then stops its resources.",
    todo: "`baton status` shows which server starts the group next. If quorum returned too late, consider increasing " +
      "`maxPause`.",
  },
  "cleanup-failed": {
    meaning: "Baton had to force the group to stop on this server, so it killed the group's processes and " +
      "removed the group's IP addresses. The group's stop commands then failed, so no other server can take " +
      "over yet. Baton retries the stop commands. If they keep failing while a standby is waiting to take " +
      "over, Baton takes the action set in `deactivation.finalAction`.",
    todo: "Fix the cause that the message reports, such as a busy mount or a process that hangs in the kernel.",
  },
  "emergency-stopped": {
    meaning: "Baton had to force the group to stop on this server. The group has now stopped completely.",
  },
  "emergency-stop-failed": {
    meaning: "This server's permission to run the group (its lease) expired, and the forced stop of the group " +
      "did not finish in time. Baton then takes the action set by the key `emergencyStop` (by default, it " +
      "powers the server off). However, if a majority confirms that no other server has acquired the group, " +
      "this server retries the stop instead.",
    todo: "Find out what hung or overloaded the machine. The group must stop within the stop time that `baton check " +
      "--verbose` prints.",
  },
  "dual-active": {
    meaning: "Split brain: two servers were running the group at the same time. They have detected this and stopped " +
      "the group.",
    todo: "Compare the service's data on both servers, and then run `baton start GROUP`. A witness or fencing " +
      "prevents split brain.",
  },
  "suspended": {
    meaning: "This machine slept or stalled for longer than the timing settings tolerate.",
    todo: "Look for a live migration, a snapshot, hibernation, or an overloaded host.",
  },
  "plugin": {
    meaning: "The agent has killed the process of a misbehaving drop-in plugin, or has detected a new " +
      "version of a plugin's file.",
    todo: "Fix the drop-in plugin. The agent reloads it without a restart, and `baton status` shows the result.",
  },
  "safeguard": {
    meaning: "The watchdog or a group's dead man's switch (a helper process) has a problem. These safeguards stop a " +
      "group if its agent dies or hangs.",
    todo: "The message gives the cause. For watchdog problems, also see `baton explain 310`.",
  },
  "preflight-ready": { meaning: "This server's preflight check found nothing that would prevent a failover." },
  "preflight-unready": {
    meaning: "This server's preflight check found a problem that would make a failover fail.",
    todo: "Fix the problem now, before a failover is needed. If the message contains a numeric code, look it up with " +
      "`baton explain CODE`.",
  },
  "monitor": {
    meaning: "A monitor's state has changed.",
    todo: "Run `baton explain MONITOR`, or look up the message's numeric code with `baton explain CODE`.",
  },
  "recovery": {
    meaning: "Baton has taken a recovery step, such as a restart or a failover, because a monitor failed.",
  },
  "recovery-script": {
    meaning: "A monitor's recovery script has started or finished.",
    todo: "If the script failed, run it by hand to find the cause. The recovery continues even if the script fails.",
  },
  "recovery-skipped": {
    meaning: "Baton has skipped a recovery step, for example because the resource or group to be recovered is not " +
      "running on this server, or no other server could take over the group.",
    todo: "`baton explain GROUP` shows why each server can or can't run the group.",
  },
  "final-action": {
    meaning: "Baton has taken the action set by `finalAction` (such as stopping the group or rebooting), either as " +
      "the last step of a recovery or after a resource failed to start or stop.",
    todo: "Find the preceding failure in `baton journal`, and fix it. Then run `baton start GROUP`.",
  },
  "final-action-suppressed": {
    meaning: "Baton has skipped the last step of a recovery (the `finalAction`, such as a reboot), because a limit " +
      "or rule such as `maxPowerActions` or `lastServer` forbids it.",
    todo: "The failure that triggered the final action persists. Fix it by hand.",
  },
  "power-withheld": {
    meaning: "Baton would have shut down, rebooted or fenced a machine, but did not, because the agent runs with " +
      "--no-power. Because the machine is still on, Baton does not treat it as fenced, or its group as stopped.",
    todo: "Fix the failure that would have caused the shutdown, reboot or fencing. If two servers may be running the " +
      "group, stop it on the server that lost its lease. When you have finished evaluating Baton, restart the agent " +
      "without --no-power.",
  },
  "start-wait": {
    meaning: "The group can't start yet, because it is waiting for another group.",
    todo: "Run `baton explain GROUP` for the other group, which may have failed to start.",
  },
  "stop-wait": { meaning: "The group can't stop yet, because it is waiting for another group." },
  "operator": {
    meaning: "An operator has requested an operation. The message shows who made the request and what was requested.",
  },
  "access": {
    meaning: "There is a problem with an API token or with the API's certificate.",
    todo: "If you recognize the client's address, create a new token for that client with `baton token`. Otherwise, " +
      "block the address.",
  },
  "failback": { meaning: "The group is failing back to a preferred server." },
  "leaving": { meaning: "This server's agent is shutting down gracefully." },
  "vote-given": {
    meaning: "A server is shutting down gracefully. A planned stop should not cost the cluster its quorum. So " +
      "a remaining server casts an extra vote on behalf of the stopped server until that server returns.",
  },
  "vote-held": {
    meaning: "Another server stopped gracefully. A planned stop should not cost the cluster its quorum. So the " +
      "local server casts an extra vote on behalf of the stopped server until that server returns.",
  },
  "vote-returned": {
    meaning: "A server has rejoined the cluster and casts its own quorum vote again. During the planned stop, " +
      "another server cast an extra vote on behalf of the stopped server to keep quorum.",
  },
  "broken": {
    meaning: "The agent has hit an internal error, caused by a bug in Baton or by a problem with the machine. The " +
      "agent shuts down gracefully.",
    todo: "Restart the agent if the service manager has not already done so. Report the error message, together with " +
      "the output of `baton version`.",
  },
  "left": {
    meaning: "The agent has exited.",
    todo: "The message gives the reason. Restart the agent if it should be running.",
  },
};

/** Returns the entry for a journal code; undefined if there is none. */
export function reasonOf(word: string): ReasonEntry | undefined {
  return Object.hasOwn(REASONS, word) ? REASONS[word as ReasonCode] : undefined;
}
