//! What the real machine must offer to run an executable.

use std::arch::asm;
use std::arch::x86_64::{__cpuid, __cpuid_count};

use crate::OTHER_MACHINES;
use crate::linux::host::real;
use crate::linux::node::give_up;
use crate::linux::platform::coroutines;

/// A processor with `wrfsbase`, and without the defect of [`can_return_to_user_mode`].
const QEMU: &str = "`-cpu max,-smap` of QEMU";

/// Ends the run with the cause if this machine cannot run an executable.
pub(super) fn demand() {
    let refuse = |cause: &str, way_out: &str| give_up(cause.into(), &format!("{way_out}; {OTHER_MACHINES}"));
    if !coroutines::has_fs_instructions() {
        // Bit 0 of leaf 7 is FSGSBASE. The processor `qemu64` of QEMU lacks it.
        if __cpuid_count(7, 0).ebx & 1 == 0 {
            refuse(
                "needs the instruction `wrfsbase`, which this processor lacks",
                &format!("give the virtual machine a newer processor, as with {QEMU}"),
            );
        }
        refuse(
            "needs the instruction `wrfsbase`, which this kernel does not enable",
            "use Linux 5.9 or later, without a sandbox or an emulator of single programs",
        );
    }
    if is_emulated_by_qemu() && !can_return_to_user_mode() {
        refuse(
            "needs the instruction `iretq`, which this version of QEMU cannot emulate with SMAP",
            &format!("turn SMAP off, as with {QEMU}"),
        );
    }
}

fn is_emulated_by_qemu() -> bool {
    let hypervisor = __cpuid(0x4000_0000);
    [hypervisor.ebx, hypervisor.ecx, hypervisor.edx].map(u32::to_le_bytes).as_flattened() == b"TCGTCGTCGTCG"
}

/// QEMU 7.2 reads the stack of an `iretq` as the kernel would, which SMAP forbids. Linux then kills the thread without a
/// signal, and the node would seem to hang. So a child process tries the instruction first.
fn can_return_to_user_mode() -> bool {
    let mut status = 0i32;
    // SAFETY: the child has a copy of the memory, returns to its next instruction, and exits. The status lives during the call.
    unsafe {
        let child = real::call(libc::SYS_clone, [0; 6]);
        if child == 0 {
            asm!(
                "mov rdx, rsp",
                "mov eax, ss; push rax; push rdx; pushfq",
                "mov eax, cs; push rax",
                "lea rax, [rip + 2f]; push rax",
                "iretq",
                "2:",
                out("rax") _,
                out("rdx") _,
            );
            real::exit(0);
        }
        let wait = [child as usize, &raw mut status as usize, libc::__WALL as usize, 0, 0, 0];
        while child > 0 && real::call(libc::SYS_wait4, wait) == -libc::EINTR as isize {}
    }
    status == 0
}
