//! Boots the process of a hosted program.

use os::disk::Mount;
use os::message::Boot;
use sim::Io;
use sim::sweep::add_work;

use super::alarm::Alarm;
use super::blueprint::{PreparedProcess, prepare};
use super::captions::SegmentAnnotator;
use super::containers::RunningContainerGuard;
use super::context::HostContext;
use super::conversations::ConnectionTracker;
use super::disk::Disk;
use super::exit::ExitPolicy;
use super::experiment::Participant;
use super::hidden_files::HiddenFileWatch;
use super::listener::OutputEvent;
use super::proxy::FaultProxy;
use super::script::{self, VisibleState};
use super::search_path::MissingProgramWatch;
use super::shared::VolumeHandle;
use super::supervisor::LineBufferedSupervisor;
use super::transport::{ProcessChannel, encode, is_healed, until_heal_ns};
use super::{BOOT_WORK, Hosted, breakpoints, choices, delays, errors, real_files};
use crate::checks::assertions;
use crate::diagnostics::output::ProcessOutput;
use crate::diagnostics::sanitizer::ReportScanner;
use crate::vocabulary::Vocabulary;

impl Hosted {
    pub(super) fn start(
        started_ns: u64,
        remains: Option<Vec<u8>>,
        captions: SegmentAnnotator,
        io: &mut Io<'_, Vocabulary>,
    ) -> Hosted {
        let context = HostContext::of(io.shared());
        let watch = context.real_files.as_deref();
        let states = &context.states;
        states.vanished_clients.on_boot(io);
        states.client_connections.on_boot(io);
        let PreparedProcess {
            process,
            hosts,
            mut zone,
            addresses,
            boot_arguments,
            mut container,
            keys,
            data_folders,
            is_executable,
            supervisor,
            contacts,
            points,
            errors,
        } = prepare(context.blueprint.clone(), &context.recording, &states.calls, io);
        add_work(io, BOOT_WORK);
        choices::decide_failed_pages(io);
        io.set_finished(false);
        io.set_spared(supervisor.as_ref().is_some_and(|supervisor| supervisor.is_spared()));
        sim::set_grace(io, supervisor.as_ref().and_then(|supervisor| supervisor.grace()));
        let is_watched = sim::takes_notes() || context.listener.is_some();
        let gets_hints = is_executable && container.image.is_none() && container.project.is_none() && is_watched;
        // A machine that only waits must not create the mount points of its service.
        container.runtime.mounts.iter_mut().filter(|_| !is_executable).for_each(|point| point.source = None);
        let (share, shared) = VolumeHandle::join(&states.volumes, &container.runtime.mounts, &hosts[0].0, io).unzip();
        let is_client = io.id().is_client() || supervisor.as_ref().is_some_and(|it| it.is_workload());
        let presence = zone.as_mut().filter(|_| !is_client).and_then(|zone| {
            RunningContainerGuard::enter(&states.containers, addresses.of(io.id()), is_executable, zone, io)
        });
        let mut hosted = Hosted {
            own: io.id(),
            addresses,
            states: states.clone(),
            transport: ProcessChannel::new(process, started_ns, context.snapshot_requests.clone(), io),
            exit_policy: ExitPolicy::new(container.stop_signal),
            keys,
            disk: Disk::default(),
            share,
            presence,
            printed: ProcessOutput::default(),
            visible: VisibleState::new(io),
            scanner: is_executable.then(ReportScanner::default),
            errors,
            search_path: gets_hints.then(MissingProgramWatch::default),
            hidden_files: (gets_hints && !container.is_in_project)
                .then(|| HiddenFileWatch::new(real_files::folders(watch))),
            assertions: assertions::AssertionReader::default(),
            supervision: supervisor.map(LineBufferedSupervisor::new),
            restart: context.restarts.get(&io.id()).and_then(|time| Alarm::at(*time, io)),
            experiment: context
                .experiment
                .clone()
                .zip(context.recording.transcript.clone())
                .map(|(experiment, transcript)| Participant::new(experiment, transcript, is_client, io)),
            incident: context
                .incident
                .as_ref()
                .and_then(|incident| errors::alarm_of_judged(incident, &states.final_incident, io)),
            contacts,
            points,
            conversations: ConnectionTracker::new(&states.connections, io),
            proxy: FaultProxy::default(),
            captions,
            listener: context.listener.clone(),
            is_visited: false,
            has_synced: false,
            has_image: container.image.is_some(),
        };
        hosted.show(OutputEvent::Boot(io.incarnation()), io);
        let behaviour = hosted.seed_of_tests().map_or_else(|| choices::behaviour(io), delays::behaviour);
        let real = real_files::settings(is_executable, &container, watch, io);
        let boot = Boot {
            seed: behaviour.seed,
            breakpoints: if is_executable { breakpoints::of_case(&behaviour, io) } else { Default::default() },
            number: io.incarnation(),
            time: hosted.transport.clocks_at_boot(io),
            hosts,
            neighbours: hosted.addresses.0.values().copied().collect(),
            zone,
            choices: behaviour.choices,
            schedule: behaviour.schedule,
            until_heal_ns: until_heal_ns(io),
            is_healed: is_healed(io),
            remains,
            has_input: script::takes_steps(io)
                || hosted.supervision.as_ref().is_some_and(|it| it.supervisor.gives_input()),
            pauses_after_print: hosted.supervision.as_ref().is_some_and(|it| it.supervisor.needs_lines_at_once()),
            traces_calls: hosted.listener.as_ref().is_some_and(|listener| listener.traces_calls),
            quotas: container.quotas(),
            user: container.user,
            runtime: container.runtime,
            data_folders,
            real,
            disk: Mount { is_ext4: behaviour.is_ext4, ..Mount::default() },
            shared: shared.unwrap_or_default(),
            argument: encode(&boot_arguments),
        };
        let (disk, message) = Disk::boot(boot, hosted.points.as_mut().map(|points| &mut points.files), io);
        hosted.disk = disk;
        let answer = hosted.transport.boot(message, io);
        hosted.on_answer(answer, io);
        hosted.supervise(io);
        hosted
    }
}
