//! The verdicts of recorded cases of a sale with one unit.

use history::event::Outcome as Reply;
use history::http::record::{HttpRecord, Log, Rows, SaleLog};
use history::http::request::HttpRequest;

use super::*;
use crate::application::check_result::Damage;
use crate::application::profile::Profile;
use crate::application::races::cases::Setup;

const ACQUIRE: &str = "> SET lock:700 owner NX PX 9000";
const READ: &str = "SELECT stock FROM goods WHERE id = 700";
const WRITE: &str = "UPDATE goods SET stock = 0 WHERE id = 700";
const COMMIT: &str = "| COMMIT";
const RELEASE: &str = "> DEL lock:700";

const SOUND: &[&str] = &[ACQUIRE, READ, WRITE, COMMIT, RELEASE];
const EARLY_RELEASE: &[&str] = &[ACQUIRE, READ, WRITE, RELEASE, COMMIT];
const EARLY_READ_AND_RELEASE: &[&str] = &[READ, ACQUIRE, WRITE, RELEASE, COMMIT];

/// What was seen of one case.
struct Recorded {
    commands: &'static [&'static str],
    disturbance: Disturbance,
    is_disturbed: bool,
    /// The replies to the users 1 and 2.
    replies: [Reply; 2],
    /// The user of each stored order, or `None` if the data could not be read.
    orders: Option<Vec<u32>>,
    observation: Observation,
    damage: Option<Code>,
}

impl Recorded {
    /// The first user gets the unit, and the second is refused.
    fn harmless(disturbance: Disturbance) -> Self {
        Self {
            commands: SOUND,
            disturbance,
            is_disturbed: true,
            replies: [Reply::Granted, Reply::Refused],
            orders: Some(vec![1]),
            observation: Observation::occurred(Code::SoldOut),
            damage: None,
        }
    }

    fn oversold(disturbance: Disturbance) -> Self {
        let replies = [Reply::Granted; 2];
        Self { replies, orders: Some(vec![1, 2]), ..Self::harmless(disturbance) }
    }

    fn judged(self) -> CheckResult {
        let profile = Profile::replayed(self.commands);
        let setup = Setup { is_one_user: false, earlier_calls: Vec::new(), stock: 1 };
        let spec = CaseSpec { profile: &profile, disturbance: self.disturbance, setup, step: None };

        let error = self.orders.is_none().then(|| "connection refused".to_owned());
        let rows = self.orders.map(|orders| [(0, Rows { remaining: Some(0), orders })].into());
        let log = SaleLog { stock: 1, rows, unchanged_ms: Some(5_000), ..SaleLog::default() };
        let record = HttpRecord { error, ..HttpRecord::new(700, Log::Sale(log)) };

        let requests = (1..).zip(self.replies);
        let requests = requests
            .map(|(user, outcome)| HttpRequest { outcome, ..HttpRequest::new(0, user, 0, 0) });
        let mut timeline = vec![Code::SoldOut];
        timeline.extend(self.is_disturbed.then(|| self.disturbance.event()));
        let events = Events::recorded(requests.collect(), &timeline);

        let damage = self.damage.map(damage);
        spec.judge(self.observation, Aftermath { damage, ..Aftermath::new(&spec, record, events) })
    }
}

fn damage(code: Code) -> Damage {
    Damage { consequence: Consequence::Blocked, messages: vec![code.with(["A"])] }
}

#[test]
fn neither_a_pass_nor_a_defect_counts_without_its_disturbance() {
    let stuck = |disturbance| Recorded {
        damage: Some(Code::RepeatsWrite),
        ..Recorded::harmless(disturbance)
    };
    let cases = [
        (Recorded::harmless as fn(Disturbance) -> Recorded, "pass"),
        (Recorded::oversold, "unsafe error-as-rollback"),
        (stuck, "blocked blocked-queue"),
    ];

    for (case, expected) in cases {
        let disturbed = case(Disturbance::LostReply);
        assert_eq!(disturbed.judged().briefly("holder.lost-commit"), [expected]);

        let undisturbed = Recorded { is_disturbed: false, ..case(Disturbance::LostReply) };
        assert_eq!(undisturbed.judged().briefly("holder.lost-commit"), ["inconclusive"]);
    }
}

#[test]
fn data_that_cannot_be_read_after_a_lost_reply_is_no_defect() {
    let unread = Recorded { orders: None, ..Recorded::harmless(Disturbance::LostReply) }.judged();
    assert!(unread.mentions(Code::CheckFailed));
    assert_eq!(unread.briefly("holder.lost-commit"), ["inconclusive"]);
}

#[test]
fn an_oversell_is_no_defect_if_the_lease_has_ended_or_may_have() {
    let overrun = Recorded::oversold(Disturbance::Overrun);
    assert_eq!(overrun.judged().briefly("holder.overrun"), ["inherent unsafe"]);

    let mut slow = Recorded::oversold(Disturbance::LateCommit);
    slow.observation.may_have_overrun = true;
    assert_eq!(slow.judged().briefly("race.commit"), ["inconclusive"]);
}

#[test]
fn each_mistake_of_a_request_is_a_finding() {
    let case = Recorded {
        commands: EARLY_READ_AND_RELEASE,
        ..Recorded::oversold(Disturbance::LateCommit)
    };
    assert_eq!(
        case.judged().briefly("race.commit"),
        ["unsafe release-before-commit", "unsafe read-before-acquire"]
    );
}

#[test]
fn a_check_has_one_finding_for_each_cause_of_its_cases_and_for_its_damage() {
    let early_release =
        || Recorded { commands: EARLY_RELEASE, ..Recorded::oversold(Disturbance::LateCommit) };
    let mut foreign_release = early_release();
    foreign_release.observation.cause = Some(Code::RemovedForeignLock.with(["lock:700"]));

    let harmless = Recorded::harmless(Disturbance::LateCommit);
    let cases = [harmless, early_release(), early_release(), foreign_release];
    let check = CheckResult::worst_of(cases.map(Recorded::judged)).unwrap();
    assert_eq!(
        check.with_damage(Some(damage(Code::RepeatsWrite))).briefly("race.commit"),
        ["unsafe release-before-commit", "unsafe no-owner-check", "blocked blocked-queue"]
    );
}
