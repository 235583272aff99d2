"""Stops gdb within the node that gets the event of `--break`, and adds the command `guest`."""

import struct
import time

import gdb

# The order of `mcontext_t`.
REGISTERS = [f"r{index}" for index in range(8, 16)]
REGISTERS += ["rdi", "rsi", "rbp", "rbx", "rdx", "rax", "rcx", "rsp", "rip"]
# Only a node with an executable has this page.
VDSO = "10ffffffe000-"
# The maps above belong to the first start of the node's process, which gdb takes for the only one.
FIXED_END = 0x5500_0000_0000

loaded: set[tuple[str, int]] = set()


def run(command: str) -> str:
    return gdb.execute(command, to_string=True) or ""


def number(expression: str) -> int:
    return int(gdb.parse_and_eval(f"(unsigned long) {expression}"))


def words(address: int, count: int) -> tuple[int, ...]:
    memory = gdb.selected_inferior().read_memory(address, 8 * count)
    return struct.unpack(f"{count}Q", bytes(memory))


def maps() -> list[str]:
    with open(f"/proc/{gdb.selected_inferior().pid}/maps") as file:
        return file.read().splitlines()


def load_symbols() -> None:
    for line in maps():
        addresses, _, offset, _, _, *name = line.split(maxsplit=5)
        start, path = int(addresses.split("-")[0], 16), "".join(name)
        if int(offset, 16) or start >= FIXED_END or (path, start) in loaded:
            continue
        try:
            with open(path, "rb") as file:
                header = file.read(18)
        except OSError:
            continue
        if header.startswith(b"\x7fELF"):
            loaded.add((path, start))
            shift = start if header[16] == 3 else 0
            quoted = path.replace("\\", "\\\\").replace('"', '\\"')
            run(f'add-symbol-file "{quoted}" -o {shift:#x}')


def threads() -> dict[int, dict[str, int]]:
    start, count = words(number("&squall_threads"), 2)
    pairs = [words(start + 16 * index, 2) for index in range(count)]
    saved = {id: dict(zip(REGISTERS, words(at, len(REGISTERS)))) for id, at in pairs}
    # The running thread of a linked program has no saved registers.
    return {id: it if it["rip"] else get_registers() for id, it in saved.items()}


def get_registers() -> dict[str, int]:
    run("select-frame level 0")
    return {register: number(f"${register}") for register in REGISTERS}


def set_registers(values: dict[str, int]) -> None:
    for name, value in values.items():
        run("select-frame level 0")
        run(f"set ${name} = {value:#x}")


class Guest(gdb.Command):
    """guest threads: list the threads of the node, each at its last system call.
    guest thread ID COMMAND: run a command, such as `bt`, in one of them.
    guest symbols: read the symbols of the libraries that it has loaded since the stop."""

    def invoke(self, argument: str, from_tty: bool) -> None:
        with gdb.with_parameter("language", "c"):
            self.carry_out(argument.split(maxsplit=2))

    def carry_out(self, arguments: list[str]) -> None:
        match arguments:
            case ["threads"]:
                for id, registers in threads().items():
                    print(f"{id:5}  {gdb.format_address(registers['rip'])}")
            case ["thread", name, command] if name in map(str, threads()):
                before = get_registers()
                try:
                    set_registers(threads()[int(name)])
                    gdb.execute(command)
                finally:
                    set_registers(before)
            case ["symbols"]:
                load_symbols()
            case _:
                raise gdb.GdbError(self.__doc__)


def go_to(place: str) -> None:
    run(f"tbreak {place}")
    run("continue")


def enter_node() -> None:
    run("rbreak sim_break")
    gdb.execute("run")
    run("delete")
    go_to("*squall_hand_over")
    word = number("$rdi")
    # At a boot, the fork server has yet to start the process.
    while not (pid := words(word, 1)[0] & 0xFFFF_FFFF):
        time.sleep(0.01)
    run("add-inferior")
    run("inferior 2")
    run("set auto-solib-add off")
    run(f"attach {pid}")
    run("symbol-file")
    load_symbols()
    run("handle SIGSYS SIGSEGV nostop noprint pass")
    run("set schedule-multiple on")
    if any(line.startswith(VDSO) for line in maps()):
        go_to(f"*{number('&squall_resume'):#x}")
        go_to(f"*{words(number('$rdi'), len(REGISTERS))[-1]:#x}")
        gdb.execute("frame")
    else:
        print("The node runs no executable at present. Set a breakpoint, and continue.")


Guest("guest", gdb.COMMAND_STACK)
with gdb.with_parameter("confirm", False):
    enter_node()
run("set language auto")
