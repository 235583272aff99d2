//! Finds, shrinks and shows the differences between two sides.

use std::fmt;

/// One line for each call, or none for a sequence that was held up for too long.
type Results = Option<Vec<String>>;

/// Runs sequences.
pub type Side<'a> = &'a dyn Fn(&[String]) -> Vec<Results>;

/// A sequence as far as its first difference.
#[derive(Clone)]
pub struct Comparison {
    calls: Vec<String>,
    real: Vec<String>,
    /// The other side's result of the last call, if it differs.
    other: Option<String>,
}

impl Comparison {
    pub fn all(sequences: &[String], real: Side<'_>, other: Side<'_>) -> Vec<Comparison> {
        Comparison::each(sequences, real, other).into_iter().flatten().collect()
    }

    fn each(sequences: &[String], real: Side<'_>, other: Side<'_>) -> Vec<Option<Comparison>> {
        let compare = |(calls, (real, other)): (&String, (Results, Results))| {
            let (mut real, other) = (real?, other?);
            let first = (0..real.len()).find(|&index| real.get(index) != other.get(index));
            real.truncate(first.map_or(usize::MAX, |first| first + 1));
            let calls = calls.lines().take(real.len()).map(str::to_owned).collect();
            Some(Comparison { calls, real, other: first.map(|first| other[first].clone()) })
        };
        sequences.iter().zip(real(sequences).into_iter().zip(other(sequences))).map(compare).collect()
    }

    /// The number of calls that agree.
    pub fn len(&self) -> usize {
        self.calls.len() - usize::from(self.other.is_some())
    }

    /// Describes a difference so that those with one cause mostly agree.
    pub fn kind(&self) -> Option<String> {
        let (call, real, other) = (self.calls.last()?, self.real.last()?, self.other.as_ref()?);
        let mut words = call.split(' ').skip_while(|word| word.len() == 1 || *word == "&&");
        let name = words.next()?;
        let detail = match name {
            "getsockopt" | "setsockopt" => words.nth(2),
            "fcntl" | "ioctl" | "epoll_ctl" => words.nth(1),
            _ => None,
        };
        let name = detail.map_or(name.to_owned(), |detail| format!("{name} {detail}"));
        let class =
            |result: &str| result.split(' ').next().filter(|word| word.starts_with(['E', 's'])).map(str::to_owned);
        let [real, simulated] = [real, other].map(|result| class(result).unwrap_or("success".into()));
        Some(match other.strip_prefix("ended: ") {
            Some(end) => format!("{name}: {}", without_numbers(end)),
            None if real == simulated => format!("{name}: {real}, with other details"),
            None => format!("{name}: {simulated} instead of {real}"),
        })
    }

    /// Removes calls as long as the kind of the difference stays. Each round tries many sequences, because a boot is slow.
    pub fn shrunk(mut self, real: Side<'_>, other: Side<'_>) -> Comparison {
        let kind = self.kind();
        let keeps = |tried: &Option<Comparison>| tried.as_ref().is_some_and(|tried| tried.kind() == kind);
        loop {
            let steps: Vec<&[String]> = self.calls.chunk_by(|_, next| next.starts_with("&&")).collect();
            let without = |removed: &[usize]| {
                let kept = steps.iter().enumerate().filter(|(index, _)| !removed.contains(index));
                kept.map(|(_, step)| step.join("\n")).collect::<Vec<_>>().join("\n")
            };
            let singles: Vec<String> = (0..steps.len() - 1).map(|index| without(&[index])).collect();
            let singles = Comparison::each(&singles, real, other);
            let needless: Vec<usize> = (0..singles.len()).filter(|&index| keeps(&singles[index])).collect();
            let several: Vec<String> = (0..needless.len()).map(|first| without(&needless[first..])).collect();
            match Comparison::each(&several, real, other).into_iter().find(keeps).flatten() {
                Some(smaller) => self = smaller,
                None => return self,
            }
        }
    }
}

/// Removes the descriptors and addresses from a message.
fn without_numbers(text: &str) -> String {
    let words = text.split([' ', '(', ')', ',']);
    words.filter(|word| word.starts_with(char::is_alphabetic)).collect::<Vec<_>>().join(" ")
}

impl fmt::Display for Comparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = self.calls.iter().map(String::len).max().unwrap_or(0);
        for (index, (call, real)) in self.calls.iter().zip(&self.real).enumerate() {
            match self.other.as_ref().filter(|_| index == self.len()) {
                Some(other) => writeln!(f, "{call:width$}  # Linux:     {real}\n{:width$}  # simulated: {other}", "")?,
                None => writeln!(f, "{call:width$}  # {real}")?,
            }
        }
        Ok(())
    }
}
