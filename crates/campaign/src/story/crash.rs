//! The line about the crash model of a failure.

use sim::CrashModel;

use crate::run::Failure;
use crate::run::ext4::NotOnExt4;

/// Tells whether the failure happens on ext4, as far as this is known. A failure that needs no loss of unsynced data has no model.
pub(super) fn model_line(
    failure: &Failure,
    tried: Option<NotOnExt4>,
    needs_loss: impl FnOnce() -> bool,
) -> Option<String> {
    match (failure.stored.case.settings.crash_model, tried) {
        (Some(CrashModel::Ext4), _) => needs_loss().then(|| "also on ext4; this case has the ext4 model".to_owned()),
        (model, Some(NotOnExt4 { variations, other, failed })) => {
            let model = model.map_or("default".to_owned(), |model| model.to_string());
            let result = match other {
                Some(other) => format!("on ext4 it fails in another way, with {}", other.finding.signature),
                None if failed > 0 => {
                    format!("on ext4, {failed} of {variations} variations end with a known failure or at a limit")
                }
                None => format!("not on ext4 in {variations} variations"),
            };
            Some(format!("{result}; this case has the {model} model"))
        }
        (Some(model), None) => needs_loss().then(|| format!("this case has the {model} model")),
        (None, None) => None,
    }
}
