//! A fault that changes the settings of links for a while.

use anyhow::Result;
use async_trait::async_trait;
use strategies::clock::Moment;
use traffic::proxy::condition::Condition;

use crate::faults::fault::{Fault, Hit, Scene};
use crate::faults::network::link_fault::LinkFault;

/// What a fault does to each link, and how that shows.
pub(super) trait Effect {
    /// Whether nothing gets through a link.
    const BLOCKS: bool = false;

    /// The settings of a link under the fault.
    fn change(&self, usual: Condition) -> Condition;

    /// See [`Fault::proof`]; called once the links are changed.
    async fn proof(&self, links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Option<String>>;

    /// See [`Fault::lasted`].
    async fn lasted(&self, links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Option<String>>;
}

pub(super) struct OnLinks<E>(pub(super) LinkFault, pub(super) E);

#[async_trait(?Send)]
impl<E: Effect> Fault for OnLinks<E> {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.0.choose(scene)
    }

    fn hit(&self) -> Option<Hit> {
        self.0.hit()
    }

    fn began(&self) -> Option<Moment> {
        self.0.began()
    }

    fn is_connecting(&self) -> bool {
        self.0.is_connecting()
    }

    fn takes_away(&self) -> bool {
        E::BLOCKS && self.0.cuts_all_off()
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Self(links, effect) = self;
        if !links.strike(scene, |usual| effect.change(usual)).await? {
            return Ok(None);
        }
        effect.proof(links, scene).await
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        self.1.lasted(&mut self.0, scene).await
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.0.restore(scene).await
    }
}
