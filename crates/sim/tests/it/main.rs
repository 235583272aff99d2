//! Tests of the engine through its public interface. They run small systems and check the exact time of each event.
//!
//! | module | topic |
//! |---|---|
//! | `rig` | common parts: protocol, actors, cases, transcripts |
//! | `delivery` | latencies, order, ties, and queues at busy nodes |
//! | `network_faults` | corruption, clogs, limited bandwidth, full queues |
//! | `crash` | lost and surviving data, restarts, refusals |
//! | `crash_bugs` | planted bugs that aimed crashes find and shrink |
//! | `disks` | disk faults and unsynced names |
//! | `file_system` | folders, sparse files and the crash models |
//! | `misreads` | boots that read wrong data |
//! | `pause` | paused processes |
//! | `machine` | machines that outlive their process |
//! | `signals` | graceful stops, and the signal after a pause |
//! | `choices` | choices of the operating system, and counts |
//! | `installed` | the initial files of a disk |
//! | `sessions` | the start and end of sessions, and their streams |
//! | `trigger` | items that strike within a step |
//! | `aimed` | items that wait for disk requests, and their share in fresh seeds |
//! | `clocks` | wrong clocks |
//! | `real_world` | the clocks of the standard library, and threads |
//! | `partition` | delivery during partitions |
//! | `fault_kinds` | every fault kind strikes, and is documented |
//! | `heal` | the core, frozen nodes, liveness properties |
//! | `finish` | the time after the heal in which clients finish |
//! | `context` | the values that processes get from their scenario and its checks |
//! | `ignored` | ignored properties |
//! | `lively` | a system with many features, for the next three |
//! | `limits` | endless runs, and panics |
//! | `replay` | the same case gives the same run |
//! | `independence` | the limited effects of a change to a case |
//! | `shrink` | the shrinker with known causes of failure |
//! | `shrink_any` | the shrinker with random causes of failure |
//! | `swarm` | the expansion of seeds |
//! | `styles` | the plans of hosted programs |
//! | `wipes` | wiped machines and their identities |
//! | `validation` | invalid cases |
//! | `manual` | the reference of knobs |

mod aimed;
mod choices;
mod clocks;
mod context;
mod crash;
mod crash_bugs;
mod delivery;
mod disks;
mod fault_kinds;
mod file_system;
mod finish;
mod heal;
mod ignored;
mod independence;
mod installed;
mod learning;
mod limits;
mod lively;
mod machine;
mod manual;
mod misreads;
mod network_faults;
mod partition;
mod pause;
mod real_world;
mod replay;
mod rig;
mod sessions;
mod shrink;
mod shrink_any;
mod shrink_cause;
mod signals;
mod styles;
mod swarm;
mod trigger;
mod validation;
mod wipes;
mod words;
