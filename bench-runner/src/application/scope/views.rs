//! Finds the views of MySQL through which a statement could change another database.

use std::time::Duration;

use anyhow::{Result, bail};
use itertools::Itertools as _;
use results::text::message::text;
use strategies::internal::sql::Lexer;
use strategies::sql::session::SqlSession;
use strategies::strategy::BackendKind;

use super::databases::{GivenDatabases, line_with};
use super::reader::{is_any, unquoted};

const TIMEOUT: Duration = Duration::from_mins(1);

const UPDATABLE_VIEWS: &str = "SELECT table_schema, table_name, view_definition \
    FROM information_schema.views WHERE is_updatable = 'YES' AND table_schema <> 'sys'";

/// Fails if one of the `given` databases has an updatable view of a table outside them.
pub(crate) async fn check(given: &GivenDatabases) -> Result<()> {
    if given.backend != BackendKind::MYSQL {
        return Ok(());
    }

    let session = SqlSession::open(&given.address, TIMEOUT).await?;
    for row in session.query(UPDATABLE_VIEWS).await?.rows {
        if let [database, view, definition] = &row[..]
            && given.contains(database)
            && let Some(name) = sources(definition).iter().find(|name| !given.contains(name))
        {
            let view = format!("{database}.{view}");
            let line = line_with(&given.application, name);
            bail!(text!("app-isolate-view", view, name, line));
        }
    }
    Ok(())
}

/// The databases of the tables in a `definition`. The server has qualified and quoted each of them.
fn sources(definition: &str) -> Vec<String> {
    let tokens = Lexer::MySql.tokens(definition.as_bytes());
    let tokens = tokens.filter(|it| it.is_code && it.text != b"(").map(|it| it.text).collect_vec();

    // In a function such as `EXTRACT`, a column follows `FROM`, with the alias of its table.
    let is_alias = |name: &[u8]| {
        tokens.windows(2).any(|pair| matches!(pair[0], [b'`' | b')', ..]) && pair[1] == name)
    };

    let mut databases = Vec::new();
    for (index, window) in tokens.windows(3).enumerate() {
        let is_qualified = is_any(window[0], "FROM JOIN STRAIGHT_JOIN") && window[2] == b".";
        let has_alias = tokens.get(index + 4).is_some_and(|next| next.starts_with(b"`"));
        if is_qualified && (has_alias || !is_alias(window[1])) {
            databases.push(unquoted(window[1]));
        }
    }
    databases
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alias_is_no_database() {
        let definition = "select extract(year from `w`.`at`) AS `y` \
            from ((`dev`.`wallets` `w` join `shop`.`shops` `shop`) join `own`.`a`)";
        assert_eq!(sources(definition), ["dev", "shop", "own"]);
    }
}
