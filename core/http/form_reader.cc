#include "core/http/form_reader.h"

#include <algorithm>
#include <utility>

#include "core/http/headers.h"
#include "core/http/percent.h"

namespace dogfs::http {
namespace {

constexpr size_t kBoundaryMax = 70;  // the longest multipart boundary (RFC 2046)
constexpr size_t kPartHeadersMax = 8192;

// Consumes and returns the token or quoted string at the start of `text`.
std::string take_value(std::string_view& text) {
  std::string out;
  if (!text.starts_with('"')) {
    const size_t end = std::min(text.find(';'), text.size());
    out = trimmed(text.substr(0, end));
    text.remove_prefix(end);
    return out;
  }
  size_t at = 1;
  for (; at < text.size() && text[at] != '"'; ++at) {
    // Only quotes are escaped: names of files on Windows have backslashes of their own.
    if (text.substr(at, 2) == "\\\"") ++at;
    out += text[at];
  }
  text.remove_prefix(std::min(at + 1, text.size()));
  return out;
}

// Browsers write a quote, and the end of a line, as %22, %0D and %0A.
std::string unescape_form_value(std::string_view text) {
  constexpr std::pair<std::string_view, char> kEscaped[] = {
      {"%22", '"'}, {"%0D", '\r'}, {"%0A", '\n'}};
  std::string out;
  for (const char c : text) {
    out += c;
    for (const auto& [code, letter] : kEscaped)
      if (out.ends_with(code)) out.replace(out.size() - code.size(), code.size(), 1, letter);
  }
  return out;
}

// Calls each(name, value) for the parameters in `form-data; name="a"; filename="b.txt"`.
template <class Each>
void read_parameters(std::string_view text, Each each) {
  text.remove_prefix(std::min(text.find(';'), text.size()));
  while (!text.empty()) {
    text.remove_prefix(1);  // the separator after the previous parameter
    const size_t equals = text.find_first_of("=;");
    if (equals == text.npos) return;
    const std::string name = lower_case(trimmed(text.substr(0, equals)));
    const bool valued = text[equals] == '=';
    text.remove_prefix(equals + (valued ? 1 : 0));
    if (!valued) continue;
    text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
    each(name, take_value(text));
    text.remove_prefix(std::min(text.find(';'), text.size()));
  }
}

// Decodes an RFC 8187 parameter value such as "UTF-8''%e2%82%ac.txt".
std::optional<std::string> extended_value(std::string_view text) {
  const size_t language = text.find('\'');
  const size_t value = language == text.npos ? language : text.find('\'', language + 1);
  if (value == text.npos || lower_case(text.substr(0, language)) != "utf-8") return std::nullopt;
  return percent_decode(text.substr(value + 1));
}

std::optional<FormPart> read_disposition(std::string_view value) {
  if (!lower_case(trimmed(value)).starts_with("form-data")) return std::nullopt;
  std::optional<std::string> name;
  std::optional<std::string> filename;
  std::optional<std::string> extended;
  read_parameters(value, [&](const std::string& key, const std::string& text) {
    if (key == "name")
      name = unescape_form_value(text);
    else if (key == "filename")
      filename = unescape_form_value(text);
    else if (key == "filename*")
      extended = extended_value(text);
  });
  if (!name) return std::nullopt;
  return FormPart{.name = *std::move(name), .filename = extended ? extended : filename};
}

}  // namespace

std::optional<std::string> FormReader::boundary(std::string_view content_type) {
  constexpr std::string_view kType = "multipart/form-data";
  if (lower_case(content_type.substr(0, kType.size())) != kType) return std::nullopt;
  std::optional<std::string> out;
  read_parameters(content_type, [&](const std::string& key, std::string value) {
    if (key == "boundary") out = std::move(value);
  });
  if (!out || out->empty() || out->size() > kBoundaryMax) return std::nullopt;
  return out;
}

FormReader::Event FormReader::next() {
  switch (state_) {
    case State::kBefore: return skip_preamble();
    case State::kDelimiter: return read_delimiter();
    case State::kHeaders: return read_headers();
    case State::kContent: return read_content();
    case State::kEnded: waiting_.clear(); return Event::kEnd;
    case State::kBroken: break;
  }
  return breaks();
}

FormReader::Event FormReader::breaks() {
  state_ = State::kBroken;
  waiting_.clear();
  return Event::kBroken;
}

FormReader::Event FormReader::skip_preamble() {
  const size_t found = waiting_.find(delimiter_);
  if (found == waiting_.npos) {
    waiting_.erase(0, waiting_.size() - std::min(waiting_.size(), delimiter_.size()));
    return Event::kWaits;
  }
  waiting_.erase(0, found + delimiter_.size());
  state_ = State::kDelimiter;
  return read_delimiter();
}

// Reads what follows a delimiter: "--" after the last delimiter, or else a line end.
FormReader::Event FormReader::read_delimiter() {
  if (waiting_.size() < 2) return Event::kWaits;
  if (waiting_.starts_with("--")) {
    state_ = State::kEnded;
    return next();
  }
  const size_t end = waiting_.find("\r\n");
  const size_t padding = std::min(waiting_.find_first_not_of(" \t"), waiting_.size());
  if (padding > kPartHeadersMax || (padding < waiting_.size() && waiting_[padding] != '\r'))
    return breaks();
  if (end == waiting_.npos) return waiting_.size() > padding + 1 ? breaks() : Event::kWaits;
  waiting_.erase(0, end);  // keep the CRLF, which read_headers() expects first
  state_ = State::kHeaders;
  return read_headers();
}

FormReader::Event FormReader::read_headers() {
  const size_t end = waiting_.find("\r\n\r\n");
  if (std::min(end, waiting_.size()) > kPartHeadersMax) return breaks();
  if (end == waiting_.npos) return Event::kWaits;
  std::optional<FormPart> part;
  for (size_t at = 0; at < end;) {
    at += 2;
    const size_t line_end = std::min(waiting_.find("\r\n", at), end);
    const std::string_view line = std::string_view(waiting_).substr(at, line_end - at);
    const size_t colon = std::min(line.find(':'), line.size());
    if (lower_case(trimmed(line.substr(0, colon))) == "content-disposition")
      part = read_disposition(line.substr(std::min(colon + 1, line.size())));
    at = line_end;
  }
  if (!part) return breaks();
  part_ = *std::move(part);
  waiting_.erase(0, end + 4);
  state_ = State::kContent;
  return Event::kPart;
}

// Reads content up to the next delimiter, or up to bytes that may begin a delimiter.
FormReader::Event FormReader::read_content() {
  size_t end = waiting_.find(delimiter_);
  if (end == 0) {
    waiting_.erase(0, delimiter_.size());
    state_ = State::kDelimiter;
    return Event::kPartEnd;
  }
  if (end == waiting_.npos) {
    end = waiting_.size() - std::min(waiting_.size(), delimiter_.size() - 1);
    while (end < waiting_.size() && !delimiter_.starts_with(std::string_view(waiting_).substr(end)))
      ++end;
  }
  if (end == 0) return Event::kWaits;
  std::string rest = waiting_.substr(end);
  waiting_.resize(end);
  bytes_ = std::exchange(waiting_, std::move(rest));
  return Event::kBytes;
}

}  // namespace dogfs::http
