//! `lockbench audit`.

mod checks {
    pub(crate) struct Check {
        pub(crate) id: &'static str,
    }
    impl Check {
        pub(crate) const fn needs_replicas(&self) -> bool {
            self.id.is_empty()
        }
    }
    pub(crate) fn all() -> impl Iterator<Item = Check> {
        [].into_iter()
    }
}
pub(crate) mod plan;
pub(crate) mod settings;
