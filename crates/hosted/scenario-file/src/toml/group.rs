//! The keys that only a group of a TOML file has.

use std::ops::RangeInclusive;
use std::time::Duration;

use programs::builder::version;
use sim::Rollback;

use crate::keys::ParsedGroup;
use crate::keys::image::StopSignal;
use crate::keys::machine::{MachineKeys, MachineSettings, PlaceholderScope};
use crate::keys::server::ServerKeys;
use crate::keys::table::{KeyTable, Located, ValueParser, tables, values};
use crate::keys::tree::SyntaxNode;
use crate::keys::values::{CommandLine, CommandWord, CommandWords, Count, Keyword, Map, ValueOrRange, words};
use crate::mistake::Mistake;
use crate::model::COUNT_MAX;
use crate::model::command::Command;
use crate::model::nodes::{MembershipCommands, NodeGroup, SurvivalBudget};
use crate::model::template::Template;

tables! {
    struct GroupKeys {
        /// The number of nodes in the group.
        count: ValueOrRange<Count> = 1,
        /// The server, which must stay in the foreground. The default is the image's command.
        command: Option<CommandWords>,
        /// Or else [a well-known server](../guides/servers/applications.md#servers) of this machine, such as `"postgres://shop@localhost/shop"`.
        server: Option<String>,
        /// A command that [prepares a new disk](scenario-files.md#the-start-of-a-node), as `initdb` does.
        init: Option<CommandLine>,
        /// Groups that must be ready before this one starts.
        after: Vec<String>,
        /// Empty directories, on another device than `/`. Each one hides a real directory with this path. A rename into one still works.
        folders: Vec<Template>,
        /// The signal of a [graceful stop](faults.md#stops-and-signals), such as `"SIGINT"` for PostgreSQL. The default is that of the image, or else
        /// SIGTERM.
        stop_signal: Option<StopSignal>,
        /// The time from that signal to the kill. The default is 2 s.
        stop_grace_period: Option<Duration>,
        // Only the default suits each service: the others can leave the one node down that a client needs.
        /// The [survival budget](faults.md#survival-budget). With `"majority-returns"`, a minority can stay down after the heal. `"majority"`
        /// and `"durable-majority"` also keep a majority up before the heal.
        survival: Keyword<SurvivalBudget> = "all-return",
        /// A release of the server, for [upgrades](../guides/servers/upgrades.md). The oldest comes first.
        versions: Vec<VersionKeys>,
        /// When a node may return to the version before.
        rollback: Keyword<Rollback> = "never",
        /// With this table, seeds [add, remove and replace nodes](../guides/servers/operations.md#members).
        members: Option<MemberKeys>,
        /// The pages that get [the default traffic](../guides/servers/default-traffic.md), on the port of `ready.port`.
        paths: Vec<String>,
    }

    struct VersionKeys {
        /// The name of the version in plans and reports.
        name: String,
        /// A replacement for the first word of the group's `command`.
        executable: Option<String>,
        /// Or else a replacement for the whole `command`.
        command: Option<CommandWords>,
    }

    struct MemberKeys {
        /// The number of further nodes. They have the last numbers, and their machines are off.
        spares: Count,
        /// A command that runs on a new node before its server, such as `etcdctl member add` or `pg_basebackup`. That machine gets no faults
        /// meanwhile. The default is the group's `init`.
        init: Option<CommandLine>,
        /// A further variable for `init` and the server of a new node, such as `ETCD_INITIAL_CLUSTER_STATE`.
        env: Map<Template>,
        /// A command that runs inside a new node, once its server is `ready`.
        join: Option<CommandLine>,
        /// A command that runs inside another member. `{name}`, `{number}` and `{address}` are those of the leaving node, which may be down.
        leave: CommandLine,
        /// The time for one try of these commands.
        timeout: Duration = "30s",
    }
}

words! {
    SurvivalBudget {
        "majority" = Majority, "durable-majority" = DurableMajority, "majority-returns" = MajorityReturns,
        "all-return" = AllReturn
    }
    Rollback { "never" = Never, "while-mixed" = WhileMixed, "always" = Always }
}

impl GroupKeys {
    /// The number of its nodes, with the spare ones.
    pub(super) fn machines(&self) -> Result<RangeInclusive<u16>, Mistake> {
        let Some(MemberKeys { spares, .. }) = &*self.members else { return Ok(self.count.value.clone()) };
        let (fewest, most) = (self.count.start() + **spares, self.count.end() + **spares);
        spares
            .at
            .require(most <= COUNT_MAX, format_args!("at most {COUNT_MAX} nodes in `count` and `spares` together"))?;
        Ok(fewest..=most)
    }

    pub(super) fn resolve<'a>(
        &self,
        name: &str,
        keys: &MachineKeys,
        server: &'a ServerKeys,
        scope: &mut PlaceholderScope<'_>,
    ) -> Result<ParsedGroup<'a>, Mistake> {
        let has_upgrades = self.versions.len() > 1;
        self.rollback.only_if(has_upgrades, "two or more `versions` beside `rollback`")?;
        self.members.only_if(*server.faults, "no `members` beside `faults = false`, because a removal stops a node")?;
        let expected = "no `versions` beside `faults = false`, because an upgrade stops a node";
        self.versions.only_if(*server.faults || !has_upgrades, expected)?;

        let mut machine = MachineSettings { folders: self.folders.value.clone(), ..keys.machine(&server.limits)? };
        machine.container.stop_signal = *self.stop_signal;
        keys.image.only_if(!self.server.is_given, "an `image` or a `server`, but not both")?;
        machine.is_service = self.server.is_given;
        let (entrypoint, versions) = (keys.entrypoint.as_deref(), self.version_names()?);
        let programs = self.programs(&machine, entrypoint, scope)?;
        let nodes = NodeGroup {
            ready: server.ready(&machine, scope)?,
            init: self.init.as_ref().map(|words| scope.exec(&machine, words)).transpose()?,
            after: values(&self.after),
            grace: *self.stop_grace_period,
            survival: *self.survival,
            versions,
            rollback: *self.rollback,
            members: self
                .members
                .as_ref()
                .map(|it| self.resolve_members(it, &machine, entrypoint, scope))
                .transpose()?,
            ..server.nodes(name, self.machines()?, programs)
        };
        Ok(ParsedGroup { nodes, keys: server, machine })
    }

    fn version_names(&self) -> Result<Vec<String>, Mistake> {
        let mut names = Vec::new();
        for VersionKeys { name, executable, command } in self.versions.iter().map(|version| &version.value) {
            executable.only_if(!command.is_given, "an `executable` or a `command`, but not both")?;
            version::check_next(name, &names).map_err(|error| name.at.refuse(error))?;
            names.push(name.value.clone());
        }
        Ok(names)
    }

    /// Returns the program of each version, or the only one.
    fn programs(
        &self,
        machine: &MachineSettings,
        entrypoint: Option<&[CommandWord]>,
        scope: &mut PlaceholderScope<'_>,
    ) -> Result<Vec<Command>, Mistake> {
        let of_version = |version: &Located<VersionKeys>| match &version.executable {
            Located { at, value: Some(executable), .. } => {
                let arguments = self.command.iter().flatten().skip(1).cloned();
                let words = [Located::new(at, Template::literal(executable))].into_iter().chain(arguments);
                Located::new(at, Some(words.collect()))
            }
            _ if version.command.is_given => version.command.clone(),
            _ => self.command.clone(),
        };
        let lines = self.versions.iter().map(of_version).chain(self.versions.is_empty().then(|| self.command.clone()));
        lines.map(|line| scope.main(machine, entrypoint, line.as_deref(), &line.at)).collect()
    }

    fn resolve_members(
        &self,
        members: &MemberKeys,
        machine: &MachineSettings,
        entrypoint: Option<&[CommandWord]>,
        scope: &mut PlaceholderScope<'_>,
    ) -> Result<MembershipCommands, Mistake> {
        let mut of_newcomer = machine.clone();
        of_newcomer.env.extend(members.env.value.clone());
        let init = members.init.as_ref().or(self.init.as_ref());
        Ok(MembershipCommands {
            spares: *members.spares,
            programs: self.programs(&of_newcomer, entrypoint, scope)?,
            init: init.map(|words| scope.exec(&of_newcomer, words)).transpose()?,
            join: members.join.as_ref().map(|words| scope.exec(machine, words)).transpose()?,
            leave: scope.exec(machine, &members.leave)?,
            timeout: *members.timeout,
        })
    }
}
