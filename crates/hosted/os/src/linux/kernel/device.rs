//! The character devices.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Device {
    Null,
    Zero,
    Full,
    Random,
    /// Passes its writes to the engine.
    Assertions,
}

impl Device {
    pub fn path(self) -> &'static str {
        match self {
            Device::Null => "/dev/null",
            Device::Zero => "/dev/zero",
            Device::Full => "/dev/full",
            Device::Random => "/dev/urandom",
            Device::Assertions => "/dev/assertions",
        }
    }
}
