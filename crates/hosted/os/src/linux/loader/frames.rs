//! The frames of signal handlers, as Linux builds them. Go and Java read and change the registers in them.

use libc::{REG_EFL, REG_RAX, REG_RDI, REG_RDX, REG_RIP, REG_RSI, REG_RSP};

use super::space::pointer;
use crate::linux::calls::set_mask;
use crate::linux::kernel::error::{EINVAL, ENOMEM, EPERM, Error};
use crate::linux::node::with;
use crate::linux::platform::coroutines::{self, Delivery, Guest, Registers, VECTORS_LEN, Vectors};

/// `ucontext_t` as the kernel has it, in words, with the positions of its parts.
type Context = [usize; 38];
const STACK: usize = 2;
const REGISTERS: usize = 5;
const VECTORS: usize = 28;
const MASK: usize = 37;

/// A function may use so many bytes below its stack pointer.
const RED_ZONE: usize = 128;

/// The flags for the direction of copies, for single steps, and for resumed faults. A handler begins without them.
const CLEARED_FLAGS: usize = 0x1_0500;

/// The flags that a handler can change in its frame (`FIX_EFLAGS` in Linux, without single steps).
const USER_FLAGS: usize = 0x4_0cd5;

/// Lets the due handlers run when the guest goes on. It fails if their stack has no room.
pub fn push_all(guest: &mut Guest) -> Result<(), Error> {
    std::mem::take(&mut guest.due).into_iter().try_for_each(|delivery| push(guest, delivery))
}

fn push(guest: &mut Guest, Delivery { info, action, mask }: Delivery) -> Result<(), Error> {
    let other = guest.signal_stack.filter(|_| action.has(libc::SA_ONSTACK) && !is_on_signal_stack(guest));
    let top = other.map_or(guest.registers[REG_RSP].wrapping_sub(RED_ZONE), |(start, len)| start.wrapping_add(len));
    let vectors = top.wrapping_sub(VECTORS_LEN) & !63;
    let start = vectors.wrapping_sub(size_of::<Context>() + size_of_val(&info)) & !15;
    let (returns_to, info_at) = (start.wrapping_sub(size_of::<usize>()), start.wrapping_add(size_of::<Context>()));

    let mut context: Context = [0; _];
    context[STACK..REGISTERS].copy_from_slice(&describe_signal_stack(guest));
    context[REGISTERS..VECTORS].copy_from_slice(&guest.registers.0);
    (context[VECTORS], context[MASK]) = (vectors, mask as usize);
    guest.vectors.normalise();
    pointer(vectors).write(guest.vectors.0)?;
    pointer(info_at).write(info)?;
    pointer(start).write(context)?;
    pointer(returns_to).write(action.restorer)?;

    let registers = &mut guest.registers;
    (registers[REG_RIP], registers[REG_RSP], registers[REG_RAX]) = (action.handler, returns_to, 0);
    (registers[REG_RDI], registers[REG_RSI], registers[REG_RDX]) = (info[0] as u32 as usize, info_at, start);
    registers[REG_EFL] &= !CLEARED_FLAGS;
    guest.vectors = Vectors::initial();
    Ok(())
}

/// Carries out `rt_sigreturn`.
pub fn pop() -> Result<(), Error> {
    let mask = coroutines::own(|guest| {
        let (context, flags): (Context, _) = (pointer(guest.registers[REG_RSP]).read()?, guest.registers[REG_EFL]);
        guest.registers = Registers(std::array::from_fn(|register| context[REGISTERS + register]));
        guest.registers[REG_EFL] = flags & !USER_FLAGS | guest.registers[REG_EFL] & USER_FLAGS;
        guest.vectors = pointer(context[VECTORS]).read_optional()?.map_or_else(Vectors::initial, Vectors);
        guest.vectors.repair();
        Ok::<_, Error>(context[MASK] as u64)
    })?;
    with(|kernel| set_mask(kernel, mask));
    Ok(())
}

/// Carries out `sigaltstack`.
pub fn change_signal_stack(new: usize, old: usize) -> Result<usize, Error> {
    let new = pointer(new).read_optional::<[usize; 3]>()?;
    coroutines::own(|guest| {
        let before = describe_signal_stack(guest);
        if let Some([start, flags, len]) = new {
            guest.signal_stack = match flags as i32 {
                _ if is_on_signal_stack(guest) => return Err(EPERM),
                libc::SS_DISABLE => None,
                0 | libc::SS_ONSTACK if len < libc::MINSIGSTKSZ => return Err(ENOMEM),
                0 | libc::SS_ONSTACK => Some((start, len)),
                _ => return Err(EINVAL),
            };
        }
        pointer(old).write_optional(before).and(Ok(0))
    })
}

fn is_on_signal_stack(guest: &Guest) -> bool {
    guest.signal_stack.is_some_and(|(start, len)| guest.registers[REG_RSP].wrapping_sub(start).wrapping_sub(1) < len)
}

/// Returns a `stack_t`.
fn describe_signal_stack(guest: &Guest) -> [usize; 3] {
    let flags = if is_on_signal_stack(guest) { libc::SS_ONSTACK } else { 0 };
    guest.signal_stack.map_or([0, libc::SS_DISABLE as usize, 0], |(start, len)| [start, flags as usize, len])
}
