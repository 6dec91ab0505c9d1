### Fault injections.

## Targets

fault-target-agent = agent { $count }
fault-target-agent-clock = clock of agent { $count }
fault-target-server-clock = clock of { $names }
fault-target-link = link of agent { $count } to { $servers }
fault-target-all-links = all links to { $servers }
fault-target-leader = the leader
fault-target-master = the master
fault-target-slot = the slot of a held lock
fault-target-replication = links of the master to its replicas
fault-target-majority = a majority
fault-target-on-host = { $what } on host { $host }

## Why an injection was missed, or is unconfirmed

fault-missed-by-a-host = not every host injected it in time
fault-missed-window-ended = the measured window ended before the injection
fault-missed-other-host = a client of another host reached the point first
fault-missed-point = no client reached { $point }
fault-missed-servers-not-ready = the trial ended before the target was ready for it
fault-no-effect = no effect was seen within { $count } s
fault-no-recovery = the target did not recover within { $count } s
fault-not-undone = { $fault } could not be undone: { $why }
fault-trial-ended = the trial ended before the fault took effect
fault-no-session = agent { $count } had no session
fault-agent-ended-by-itself = agent { $count } { $what } independently of the fault
fault-agent-resumed = the agent resumed before the fault ended
fault-paused-too-little = paused for only { $paused } of { $all }
fault-clock-jumped-wrongly = the clock jumped by { $step } s instead of { $wanted } s
# Also a literal in the code.
fault-driver-clock-unreported = the driver does not report its clock; add `clock_ms` to its reply to `hello`
fault-driver-clock-unmoved = the driver's clock did not move, because it is not read through libc (as in Go or a static binary) or LD_PRELOAD does not reach it; pass on the environment, or use `of: server`
fault-proxy-bypassed = { $what } bypassed its proxy to port { $count }
fault-an-agent = an agent
fault-ping-too-fast = a PING returned after only { $after }
fault-ping-connection-lost = the PING connection was lost
fault-own-connection = the controller's own connection
fault-no-answer = no answer
fault-cut-crossed = data crossed the cut
fault-old-leader-silent = the old leader did not answer
fault-write-leaked = { $server } received a write of { $name } during the cut
fault-link-already-down = { $what } was already down before the fault
fault-link-silent = { $what } no longer responds, although its server does
# Also a literal in the code.
fault-link = the link of agent { $count } to { $server }
fault-ping-crossed = a PING returned after { $after } during the partition
fault-replicas-caught-up = the replicas were fully caught up when the master died
fault-set-accepted = the server accepted a SET during the fault
fault-set-still-rejected = the server still rejects a SET with OOM
fault-replica-caught-up = a replica caught up before the fault ended
fault-cannot-pause = could not pause { $name }
fault-cannot-resume-master = could not resume the master
fault-still-serving = { $name } served requests during the fault
fault-ended-on-restart = { $name } { $what } on restart
fault-restarted-unexpectedly = { $name } was restarted unexpectedly
fault-server-resumed = { $name } resumed before the fault ended
fault-cannot-resume = could not resume { $name }
fault-no-time = { $name } did not report its time
fault-server-down = the server is down
fault-no-agent-left = no agent is left
