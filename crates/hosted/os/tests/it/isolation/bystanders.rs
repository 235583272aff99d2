//! A real process and a real set of semaphores, which the test creates as targets.

use std::ffi::c_int;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::{fs, io};

use super::system::{State, pointer, raw};

pub struct Bystanders {
    /// It blocks all signals, so each stays visible as a pending one.
    pub process: Child,
    pub semaphores: c_int,
}

impl Bystanders {
    pub fn create() -> Bystanders {
        let block = || {
            raw(libc::SYS_rt_sigprocmask, &[libc::SIG_SETMASK.into(), pointer(&u64::MAX), 0, 8]);
            Ok(())
        };
        // SAFETY: the function makes only a system call.
        let process = unsafe { Command::new("cat").stdin(Stdio::piped()).pre_exec(block).spawn().unwrap() };
        // SAFETY: the arguments are numbers.
        let semaphores = unsafe { libc::semget(libc::IPC_PRIVATE, 1, 0o666) };
        assert!(semaphores >= 0, "semget: {}", io::Error::last_os_error());
        Bystanders { process, semaphores }
    }

    fn ask(&self, command: c_int) -> i64 {
        raw(libc::SYS_semctl, &[self.semaphores.into(), 0, command.into()])
    }

    pub fn describe(&self, state: &mut State) {
        let id = self.process.id();
        let [status, limits] =
            ["status", "limits"].map(|name| fs::read_to_string(format!("/proc/{id}/{name}")).unwrap());
        state.insert("the signals of a process".into(), status.lines().filter(|line| line.contains("Pnd:")).collect());
        state.insert("the limits of a process".into(), limits);
        state.insert("a semaphore".into(), self.ask(libc::GETVAL).to_string());
    }
}

impl Drop for Bystanders {
    fn drop(&mut self) {
        if self.ask(libc::GETVAL) >= 0 {
            self.ask(libc::IPC_RMID);
        }
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}
