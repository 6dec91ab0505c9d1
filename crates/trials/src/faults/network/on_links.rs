//! A fault that changes the settings of links for a while.

use anyhow::Result;
use async_trait::async_trait;
use proxy::condition::Condition;
use strategies::clock::Moment;

use crate::faults::fault::{Fault, Hit, Scene};
use crate::faults::network::link_fault::LinkFault;

/// What a fault does to each link, and how to prove that it took effect.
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

pub(super) struct OnLinks<E> {
    links: LinkFault,
    effect: E,
}

impl<E> OnLinks<E> {
    pub(super) const fn new(links: LinkFault, effect: E) -> Self {
        Self { links, effect }
    }
}

#[async_trait(?Send)]
impl<E: Effect> Fault for OnLinks<E> {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.links.choose(scene)
    }

    fn hit(&self) -> Option<Hit> {
        self.links.hit()
    }

    fn began(&self) -> Option<Moment> {
        self.links.began()
    }

    fn is_connecting(&self) -> bool {
        self.links.is_connecting()
    }

    fn takes_away(&self) -> bool {
        E::BLOCKS && self.links.cuts_all_off()
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Self { links, effect } = self;
        if !links.strike(scene, |usual| effect.change(usual)).await? {
            return Ok(None);
        }
        effect.proof(links, scene).await
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        self.effect.lasted(&mut self.links, scene).await
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.links.restore(scene).await
    }
}
