//! Reads an etcd member's health and metrics over plain HTTP.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use strategies::net::stream::{REPLY_MAX, check_reply_size};
use text::message::text;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// The request timeout.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Fetches `path` from the member at `address` (`host:port`). An HTTP error page is returned like
/// any other page.
pub(crate) async fn fetch(address: &str, path: &str) -> Result<String> {
    let asking = async {
        let mut stream = TcpStream::connect(address).await?;
        let request = format!("GET {path} HTTP/1.0\r\nHost: {address}\r\n\r\n");
        stream.write_all(request.as_bytes()).await?;

        let mut answer = Vec::new();
        check_reply_size(stream.take(REPLY_MAX as u64 + 1).read_to_end(&mut answer).await?)?;
        let answer = String::from_utf8_lossy(&answer);
        let (_, page) = answer.split_once("\r\n\r\n").context("the response is not HTTP")?;
        anyhow::Ok(page.to_owned())
    };
    match timeout(REQUEST_TIMEOUT, asking).await {
        Ok(answer) => answer,
        Err(_) => bail!(text!("server-no-answer-within", count = REQUEST_TIMEOUT.as_secs())),
    }
}

/// Sums the metric `name` over all labels on a metrics page; `None` if it is absent.
pub(crate) fn sum(page: &str, name: &str) -> Option<f64> {
    let values = page.lines().filter_map(|line| {
        let (labels, value) = line.strip_prefix(name)?.rsplit_once(' ')?;
        // Skip metrics whose names merely start with `name`.
        if !labels.is_empty() && !labels.starts_with('{') {
            return None;
        }
        value.parse::<f64>().ok()
    });
    values.reduce(|sum, sample| sum + sample)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metric_is_summed_over_all_labels() {
        let page = "# HELP calls All.\n# TYPE calls counter\ncalls{method=\"Range\"} 3\n\
            calls{method=\"Txn\"} 1.5e+03\ncalls_late 7\nfree 2\n";
        assert_eq!(sum(page, "calls"), Some(1503.0));
        assert_eq!(sum(page, "free"), Some(2.0));
        assert_eq!(sum(page, "busy"), None);
    }
}
