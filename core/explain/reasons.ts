/**
 * The words that reasons have in the journal: the meaning of each, and what to do about it.
 *
 * @module
 */
import type { ReasonCode } from "../cluster/reasons/code.ts";

/** The entry of one word. */
export interface ReasonEntry {
  meaning: string;
  /** The next step; left out if nothing has to be done. */
  todo?: string;
}

/** All words. A reason without an entry here does not compile. */
export const REASONS: Readonly<Record<ReasonCode, ReasonEntry>> = {
  "started": {
    meaning: "The agent has started, or has found a problem at its start that would matter in a failover.",
    todo: "If the line has a number in brackets, type baton explain with this number.",
  },
  "peer-heard": { meaning: "This server hears another one, for the first time or again." },
  "peer-silent": {
    meaning: "This server has not heard another one for the detection time.",
    todo: "Check that the other server and its agent run, and that UDP 7710 is allowed in both directions.",
  },
  "peer-late": {
    meaning:
      "Another server is heard, but confirms heartbeats later than a lease allows: its processor is busy, or the network " +
      "between the two is slow. So that the carrier can go on with the tie-breaker, a failover between the two waits " +
      "longer for silence.",
    todo: "See what keeps the processor or the network of that server busy. With a witness nobody has to wait longer.",
  },
  "peer-unclear": {
    meaning:
      "Packets of another server, or in its name, can't be read or can't be true. Baton ignores their content, " +
      "but does not " +
      "count the server as down. With a tie-breaker, no other server takes over its groups meanwhile.",
    todo: "baton status names the cause. If the server is off, type baton confirm-stopped SERVER --yes.",
  },
  "peer-left": {
    meaning: "Another server has left in order. If the remaining servers need its vote, one of them keeps it.",
  },
  "peer-died": {
    meaning: "The agent of another server has died. Its dead man's switch has stopped a group there, and has said " +
      "so. The group fails over without waiting for the detection time.",
    todo: "On that server, type baton journal and look at the log of the system to find out why the agent has ended.",
  },
  "interconnect": {
    meaning:
      "The agent has refused or dropped a packet or question on the interconnect, or could not send one. It logs " +
      "equal cases once, with their number.",
    todo: "Find the machine at the address in the line. If it is a server of the cluster, give it the same key and " +
      "the same " +
      "cluster.yaml, or repair its network.",
  },
  "voter-set": {
    meaning: "The cluster.yaml of two servers have different lists of servers or votes.",
    todo: "Type baton apply FILE on one server. baton status shows which servers differ.",
  },
  "file": {
    meaning: "A server has received or taken up a new cluster.yaml, or could not do so.",
    todo: "If a server could not take up the file, baton status says why. Then apply a file again.",
  },
  "key": {
    meaning: "Somebody has changed the key file of this server, or the file can't be used.",
    todo: "If the file can't be used, the line says why. The agent goes on with the previous keys until it restarts.",
  },
  "tie-breaker-reached": { meaning: "The tie-breaker answers." },
  "tie-breaker-lost": {
    meaning: "The tie-breaker does not answer, so its vote will be missing if a server fails.",
    todo: "Repair the tie-breaker or the connection to it now, before a server fails.",
  },
  "witness-reached": { meaning: "The witness answers." },
  "witness-lost": {
    meaning: "The witness does not answer, so its vote will be missing if a server fails.",
    todo: "Repair the connection to the store now, before a server fails.",
  },
  "disk-slow": {
    meaning:
      "This server needs longer than a quarter of a lease to write its votes to its disk. Its groups stay online. " +
      "But it " +
      "answers claims late, so Baton prefers other servers for a failover.",
    todo: "Find out what keeps the disk busy (iostat -x 1; in EC2 the burst balance), or set state to a folder on " +
      "another disk.",
  },
  "disk-well": { meaning: "This server writes its votes quickly again." },
  "fencing": { meaning: "Another server is silent, and the fence stops it." },
  "fence-confirmed": {
    meaning: "Another server is certainly off.",
    todo: "Find out why it was silent before you start it again.",
  },
  "fence-unconfirmed": {
    meaning: "The fence could not confirm that a silent server is off. If the failover needs this, it still waits.",
    todo: "Make certain yourself that the server is off, then type baton confirm-stopped SERVER --yes.",
  },
  "fence-ready": { meaning: "The fence could stop the other server." },
  "fence-unready": {
    meaning: "The fence could not stop the other server if needed, or Baton does not know whether it could.",
    todo: "Repair this now. A failover may have to wait for the fence.",
  },
  "state-folder": {
    meaning: "The folder with the votes of this server is missing, full or not writable, or can be used again.",
    todo: "Move the groups to another server. Then use df and ls -ld to find the cause, free some space or restore " +
      "the folder, " +
      "and restart the agent.",
  },
  "memory": {
    meaning: "A file that this server saved in its last run is damaged, missing, or from another machine. The server " +
      "then starts " +
      "without this memory.",
    todo: "If you have replaced or restored the disk, do nothing. Otherwise check the disk: baton check --here.",
  },
  "history": {
    meaning: "This server can't write its history, or can write it again. No group depends on the history.",
    todo: "Check the disk of the state folder with df, because the votes are on it too.",
  },
  "notify": {
    meaning: "Notifications of this server do not reach a receiver, or reach it again. The other servers try too.",
    todo: "Type baton notify test on this server.",
  },
  "swept": { meaning: "The agent has removed what an earlier agent may have left of the group on this server." },
  "adoption": {
    meaning:
      "A service was running when Baton was installed. It keeps running until all servers have joined. The first " +
      "server of the group on which it runs then adopts it without a restart, and other copies are stopped.",
  },
  "sweep-failed": {
    meaning:
      "The agent could not remove what an earlier agent left of the group on this server. Until then, the group " +
      "does not " +
      "start here.",
    todo: "Stop it by hand. The agent tries again every few seconds.",
  },
  "claim": { meaning: "This server asks the others for the right to carry the group." },
  "claim-lost": {
    meaning:
      "This server has not got the right to carry the group: another server has it, or too few votes agreed. It " +
      "asks again later.",
  },
  "won": { meaning: "A majority of votes has agreed: this server carries the group from now on." },
  "epoch-raised": {
    meaning: "The carrier goes on under a later epoch, because another server remembers one as late as its own.",
  },
  "granted": { meaning: "This server has agreed that another one carries the group." },
  "refused": {
    meaning: "This server has not agreed that another one carries the group, because a third one may still carry it.",
  },
  "activating": { meaning: "The server starts the resources of the group in their order." },
  "activated": { meaning: "A resource is active." },
  "activation-failed": {
    meaning: "A resource failed to start. After its retries, the group fails over to another server.",
    todo: "Type baton explain with the number in the brackets. After the repair, type baton reset GROUP.",
  },
  "online": { meaning: "All resources of the group are active." },
  "deactivating": { meaning: "The server stops the resources of the group in reverse order." },
  "deactivated": { meaning: "A resource is down." },
  "deactivation-failed": {
    meaning: "A resource failed to stop, so it may still be active. The final action of its deactivation follows.",
    todo: "Type baton explain with the number in the brackets. If the final action is none, stop the resource by hand.",
  },
  "blocked": {
    meaning:
      "A resource that has never been online failed to stop. The machine stays on, and its group starts nowhere.",
    todo: "Fix the script, or apply a corrected file. If nothing of the group runs there: baton unblock GROUP --yes.",
  },
  "leftovers": {
    meaning: "Processes of a group or monitor still run after the stop or the check has ended.",
    todo: "Let the script end its processes. If those of a resource should go on, write `leftovers: keep` for it.",
  },
  "stray": {
    meaning:
      "A resource runs on a server that does not carry its group. Baton has not started it, and does not stop it.",
    todo: "Stop it there, and find what has started it: often an enabled unit, or the upgrade of a package.",
  },
  "copies": {
    meaning:
      "The line says which servers have all data of a group with mirrored data. Only these can carry the group. " +
      "If there is " +
      "only one, no other server can take over.",
    todo: "If a copy stays behind, check the mirror and its link on both servers.",
  },
  "freeze": {
    meaning: "A group was frozen for maintenance or thawed, or an agent has looked for a frozen group after its start.",
    todo: "After the maintenance, type baton thaw GROUP.",
  },
  "mirror": {
    meaning: "The mirror of a group has a problem on this server.",
    todo: "The message says what failed. Type baton explain 25 for the causes.",
  },
  "released": { meaning: "The group is completely down on this server, and another one may carry it." },
  "lease-lost": {
    meaning: "No majority of votes has confirmed the lease of this server in time, so it pauses or stops its groups.",
    todo: "Check the interconnect and the tie-breaker, and whether the machine stood still.",
  },
  "paused": {
    meaning: "The lease has expired, so the processes of the group are frozen and its addresses are removed. It " +
      "resumes if quorum returns within maxPause and no other server has taken it over.",
    todo: "Restore the network between the servers, or to the witness.",
  },
  "resumed": { meaning: "The paused group runs again, with the same processes and connections." },
  "pause-ended": {
    meaning: "The paused group can't resume. Its processes are killed without running again, and it is cleaned up.",
    todo: "See baton status for the server that starts it. If quorum returned too late, consider a longer maxPause.",
  },
  "cleanup-failed": {
    meaning: "The group can't act any more, but something of it is left, so this server can't release it. The " +
      "clean-up is repeated. If a standby keeps waiting for the group, the final action of the deactivation follows.",
    todo: "Remove what the message names, such as a process that hangs in the kernel or a busy mount.",
  },
  "emergency-stopped": { meaning: "The emergency stop has succeeded: the group is completely down on this server." },
  "emergency-stop-failed": {
    meaning:
      "The group did not stop in time after its lease had ended. The action of emergencyStop follows. But if a " +
      "majority " +
      "confirms that no other server has the group, this server tries the stop again.",
    todo: "Find out what hung or kept the machine busy. The stop must fit into the stop time that baton check prints.",
  },
  "dual-active": {
    meaning: "Two servers carried the group at once. They have found out, and stopped it.",
    todo: "Compare the data of the service on both servers, then type baton start GROUP. A witness or a fence " +
      "prevents this.",
  },
  "suspended": {
    meaning: "This machine stood still for longer than the timing tolerates.",
    todo: "Look for a live migration, a snapshot, a suspension, or an overloaded host.",
  },
  "plugin": {
    meaning:
      "A drop-in broke a rule, so the agent has killed its process. Or the agent has found a new version of its file.",
    todo:
      "Repair the file of the drop-in. The agent loads it again without a restart, and baton status shows the result.",
  },
  "safeguard": {
    meaning:
      "The watchdog or the dead man's switch of a group has a problem. They stop a group if its agent dies or hangs.",
    todo: "The line has the cause. For a watchdog, also type baton explain 310.",
  },
  "preflight-ready": { meaning: "The preflight of this server has found no problem for a failover." },
  "preflight-unready": {
    meaning: "The preflight of this server has found a problem that would make a failover fail.",
    todo: "Type baton explain with the number in the brackets, and repair the problem now.",
  },
  "monitor": {
    meaning: "A monitor has changed its state.",
    todo: "Type baton explain with the number in the brackets, or with the name of the monitor.",
  },
  "recovery": { meaning: "The recovery of a monitor has taken a step." },
  "recovery-script": {
    meaning: "The script of a recovery runs or has ended.",
    todo: "If it failed, run it by hand. The recovery goes on after a failure of the script.",
  },
  "recovery-skipped": {
    meaning:
      "Baton has skipped a step of a recovery: its target is not active here, or no other server could take the group.",
    todo: "baton explain GROUP gives the reason for each server.",
  },
  "final-action": {
    meaning: "The final action of a recovery, or after a failed stop.",
    todo: "Find the failure before it in the journal and repair it. Then type baton start GROUP.",
  },
  "final-action-suppressed": {
    meaning: "Baton has not carried out a final action, because a limit or rule in cluster.yaml forbids it.",
    todo: "The failure that led to the action still exists. Repair it by hand.",
  },
  "power-withheld": {
    meaning: "Baton would have turned off, rebooted or fenced a machine, and has not, because the agent runs with " +
      "--no-power. The " +
      "fence does not count as confirmed, and the group does not count as stopped.",
    todo: "Repair the failure that led to this. If two servers may carry the group, stop it on the one that lost its " +
      "lease. " +
      "After the trial, start the agent without --no-power.",
  },
  "start-wait": {
    meaning: "The group waits for another group before it starts.",
    todo: "Type baton explain with the name of the other group. Its start may have failed.",
  },
  "stop-wait": { meaning: "The group waits for another group before it stops." },
  "operator": { meaning: "An operator has requested an operation. The line has the name and the request." },
  "access": {
    meaning: "There is a problem with a token or the certificate of the API.",
    todo:
      "If you know the address, create a new token for the program there: baton token. Otherwise block the address.",
  },
  "failback": { meaning: "The group goes back to a server that it prefers." },
  "leaving": { meaning: "This server leaves in order." },
  "vote-given": { meaning: "A server that leaves has given its vote to one that stays." },
  "vote-held": { meaning: "This server holds the vote of one that has left." },
  "vote-returned": { meaning: "A server has its own vote again." },
  "broken": {
    meaning:
      "An internal error has occurred in the agent, because of Baton or the machine. The agent leaves in order " +
      "and ends.",
    todo:
      "Restart the agent if the service manager has not done so. Report the line, with the output of baton version.",
  },
  "left": {
    meaning: "The agent has ended.",
    todo: "The line has the reason. Restart the agent if it should run.",
  },
};

/** Returns the entry of a word; undefined if there is none. */
export function reasonOf(word: string): ReasonEntry | undefined {
  return Object.hasOwn(REASONS, word) ? REASONS[word as ReasonCode] : undefined;
}
