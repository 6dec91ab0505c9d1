//! Turns the body of a reply into UTF-8, whatever its content encoding and charset are.

use std::io::{self, Read};

use bytes::Bytes;
use encoding_rs::{Encoding, UTF_8};
use flate2::read::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use http::header::{CONTENT_ENCODING, CONTENT_TYPE, HeaderMap, HeaderValue};

/// The longest body of a reply, in bytes, before and after decompression.
pub(super) const BODY_MAX: usize = 1 << 20;

pub(super) fn too_long() -> String {
    format!("the reply is longer than {BODY_MAX} bytes")
}

pub(super) fn decoded(headers: &HeaderMap, mut body: Bytes) -> io::Result<Bytes> {
    fn text(value: &HeaderValue) -> &str {
        value.to_str().unwrap_or_default()
    }

    let codings = headers.get_all(CONTENT_ENCODING).iter().flat_map(|list| text(list).split(','));
    for coding in codings.rev() {
        body = decompressed(coding.trim(), body)?;
    }

    let charset = headers
        .get(CONTENT_TYPE)
        .map_or("", text)
        .split(';')
        .filter_map(|parameter| parameter.trim().split_once('='))
        .find(|(name, _)| name.eq_ignore_ascii_case("charset"))
        .and_then(|(_, label)| Encoding::for_label(label.trim_matches('"').as_bytes()));
    Ok(match charset {
        Some(charset) if charset != UTF_8 => charset.decode(&body).0.into_owned().into(),
        _ => body,
    })
}

fn decompressed(coding: &str, body: Bytes) -> io::Result<Bytes> {
    let mut plain = Vec::new();
    let mut read =
        |decoder: &mut dyn Read| decoder.take(BODY_MAX as u64 + 1).read_to_end(&mut plain);
    match &*coding.to_ascii_lowercase() {
        _ if body.is_empty() => return Ok(body),
        "gzip" | "x-gzip" => read(&mut MultiGzDecoder::new(&*body))?,
        // Some servers omit the zlib header, which names compression method 8.
        "deflate" if body[0] & 0x0f == 8 => read(&mut ZlibDecoder::new(&*body))?,
        "deflate" => read(&mut DeflateDecoder::new(&*body))?,
        "br" => read(&mut brotli_decompressor::Decompressor::new(&*body, 4096))?,
        "zstd" => read(&mut zstd::Decoder::new(&*body)?)?,
        _ => return Ok(body),
    };

    if plain.len() > BODY_MAX { Err(io::Error::other(too_long())) } else { Ok(plain.into()) }
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::read::{DeflateEncoder, GzEncoder, ZlibEncoder};

    use super::*;

    fn text(coding: &str, charset: &str, mut body: impl Read) -> io::Result<Bytes> {
        let headers = HeaderMap::from_iter([
            (CONTENT_ENCODING, coding.parse().unwrap()),
            (CONTENT_TYPE, format!("text/plain; Charset={charset}").parse().unwrap()),
        ]);
        let mut bytes = Vec::new();
        body.read_to_end(&mut bytes).unwrap();
        decoded(&headers, bytes.into())
    }

    #[test]
    fn every_coding_and_charset_gives_the_same_text() {
        let gbk = &b"\xca\xd6\xbb\xfa"[..];
        let level = Compression::fast();
        let all = [
            text("", "\"GB2312\"", gbk),
            text("GZIP", "gbk", GzEncoder::new(gbk, level)),
            text("deflate", "gbk", ZlibEncoder::new(gbk, level)),
            text("deflate", "gbk", DeflateEncoder::new(gbk, level)),
            text("br", "gbk", &b"\x8b\x01\x80\xca\xd6\xbb\xfa\x03"[..]),
            text("zstd", "gbk", &*zstd::encode_all(gbk, 1).unwrap()),
            text("identity", "utf-8", "手机".as_bytes()),
        ];
        assert_eq!(all.map(Result::unwrap), ["手机"; 7]);
    }

    #[test]
    fn the_size_limit_holds_after_decompression() {
        let body = GzEncoder::new(io::repeat(0).take(2 << 20), Compression::fast());
        assert_eq!(text("gzip", "", body).unwrap_err().to_string(), too_long());
    }
}
