//! A trial whose load runs in slices, so that it can take turns with other trials.
//!
//! A `SlicedTrial` begins, is saved and cleans up like any other trial, but its agents stay
//! connected and run only when `SlicedLoad` tells them to. `Rhythm` sizes the slices. The measured
//! window therefore has gaps, which are saved in `slices.json`; metrics ask a `Window` what was
//! measured.

mod load;
pub mod rhythm;

use std::time::Duration;

use results::analysis::window::SLICES_FILE;
use system::failure::Failure;
use system::json_file::write_json;

use super::{Taken, begin, clean_up, outline, prepare_resource, save};
use crate::faults::schedule::FaultSchedule;
use crate::trial::application::ApplicationTrial;
use crate::trial::assignment::{Names, assignments};
use crate::trial::instruments::Gauges;
use crate::trial::load::Load;
use crate::trial::sliced::load::SlicedLoad;
use crate::trial::spec::TrialSpec;
use crate::trial::stage::TrialContext;
use crate::trial::timing::{nanos, timetable};

/// The window that agents are given. The controller ends it.
const UNLIMITED: Duration = Duration::from_hours(365 * 24);

/// A trial whose clients are connected. It must be ended with [`Self::close`], which deletes its
/// keys.
pub struct SlicedTrial<'a> {
    names: Names,
    application: Option<ApplicationTrial<'a>>,
    pub load: SlicedLoad,
}

impl<'a> SlicedTrial<'a> {
    /// Connects the clients of `job` with the active drivers. It does not reset the servers,
    /// because other trials may be using them.
    pub async fn open(context: &mut TrialContext<'_>, job: &'a TrialSpec) -> Result<Self, Failure> {
        let names = begin(context, job).await?;
        match Box::pin(connect(context, job, &names)).await {
            Ok((application, load)) => Ok(Self { names, application, load }),
            Err(failure) => {
                clean_up(context, job, names, None).await;
                Err(failure)
            }
        }
    }

    /// Ends the load, saves the trial and deletes its keys. Its drivers are active afterwards.
    pub async fn close(self, context: &mut TrialContext<'_>) -> Result<Taken, Failure> {
        let Self { mut names, application, load } = self;
        let job = load.job.clone();
        let (loaded, slices) = load.end(context).await;
        let saving = async {
            if !slices.is_empty() {
                write_json(&names.folder.join(SLICES_FILE), &slices)?;
            }
            save(context, &job, &mut names, loaded, application).await
        };
        let taken = Box::pin(saving).await;
        clean_up(context, &job, names, taken.as_ref().ok()).await;
        taken
    }
}

async fn connect<'a>(
    context: &mut TrialContext<'_>,
    job: &'a TrialSpec,
    names: &Names,
) -> Result<(Option<ApplicationTrial<'a>>, SlicedLoad), Failure> {
    prepare_resource(job, names).await?;
    let mut assignments =
        assignments(context.testbed, &context.directory.journal().run, job, names);
    for assignment in &mut assignments {
        assignment.measure_ns = nanos(UNLIMITED);
    }
    let application =
        ApplicationTrial::open(context.testbed, job, None, true, &names.folder, &mut assignments)
            .await?;

    let load = Load {
        job,
        assignments: &assignments,
        visits: None,
        schedule: &FaultSchedule::of(&[], job.measure),
        folder: &names.folder,
        visitor: None,
        stop_rules: Vec::new(),
        overload: None,
        outline: outline(context, job, names, timetable(job)),
    };

    let program = context.program;
    // No server of a sliced trial has a ceiling to guard.
    let (agents, _) = load.connect(&mut context.view(), program, true).await?;
    load.save_outline()?;

    let drivers = std::mem::take(&mut context.testbed.drivers.active);
    let gauges = Gauges::new(context.testbed, job);
    Ok((application, SlicedLoad::start(job, agents, drivers, gauges).await))
}
