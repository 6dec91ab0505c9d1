//! Handles passwords that contain `%XX`. Only a login attempt shows whether they are literal or
//! percent-encoded.

use strategies::net::address::{SENTINEL_LOGIN, ServerAddress};

use crate::backends::refusal::{Cause, Classified};

/// The address option that holds the alternative interpretation of a password.
pub const ALTERNATIVE: &str = "other-password";
pub const SENTINEL_ALTERNATIVE: &str = "other-sentinel-password";

/// Calls `open` with `address`, and retries with the alternative password if the server rejects the
/// first.
pub async fn either<T, E: Classified>(
    address: &ServerAddress,
    mut open: impl AsyncFnMut(&ServerAddress) -> Result<T, E>,
) -> Result<T, E> {
    let first = address.with_option(ALTERNATIVE, None).with_option(SENTINEL_ALTERNATIVE, None);
    let second = if let Some(password) = address.option(ALTERNATIVE) {
        let (user, _) = first.login();
        Some(first.with_login(&user.unwrap_or_default(), &password))
    } else {
        let password = address.option(SENTINEL_ALTERNATIVE);
        password.map(|password| first.with_option(SENTINEL_LOGIN[1], Some(&password)))
    };

    match (Box::pin(open(&first)).await, second) {
        (Err(error), Some(second)) if error.cause() == Cause::Login => {
            tracing::debug!(%address, "login rejected; trying the other decoding of the password");
            Box::pin(open(&second)).await
        }
        (result, _) => result,
    }
}
