// Converts the model's requests to S3 requests.

#include <utility>

#include <fmt/ranges.h>

#include "core/http/date.h"
#include "core/s3/checksums/digest.h"
#include "sim/run/workloads/objects/documents.h"
#include "sim/run/workloads/objects/wire.h"

namespace dogfs::sim {
namespace {

using model::Verb;

std::string_view lock_mode_name(model::LockMode mode) {
  return mode == model::LockMode::kGovernance ? "GOVERNANCE" : "COMPLIANCE";
}

class S3RequestWriter {
 public:
  S3RequestWriter(const WireContext& context, const model::Request& request, Buffer bytes)
      : context_(context), request_(request), bytes_(std::move(bytes)) {
    out_.path = '/' + context.bucket + (request.key.empty() ? "" : '/' + request.key);
    add_conditions(request, out_.headers);
    if (!request.key.empty()) add_encryption(request.sse, "x-amz-", out_.headers);
    add_encryption(request.source_sse, "x-amz-copy-source-", out_.headers);
    if (request.bypass) out_.headers.add("x-amz-bypass-governance-retention", "true");
  }

  nodes::S3Request one() && {
    if (request_.key.empty())
      on_bucket();
    else if (request_.verb >= Verb::kBeginUpload || request_.verb == Verb::kListParts)
      on_upload();
    else
      on_object();
    return std::move(out_);
  }

  nodes::S3Request delete_all(const std::vector<model::Request>& deletes) && {
    out_.path = '/' + context_.bucket;
    send("POST", "delete", deletion_document(deletes));
    return std::move(out_);
  }

 private:
  void send(std::string method, std::string_view subresource, std::string document = {}) {
    out_.method = std::move(method);
    if (!subresource.empty()) out_.query.emplace_back(subresource, "");
    if (document.empty()) return;
    add_md5(document);
    out_.body = Buffer::take(std::move(document));
  }
  void add_md5(std::string_view bytes) {
    out_.headers.add("content-md5", s3::to_base64(s3::Digest::of(s3::Algorithm::kMd5, bytes)));
  }
  void add_parameter(std::string_view name, const std::string& value) {
    if (!value.empty()) out_.query.emplace_back(name, value);
  }
  void add_acl() {
    constexpr std::string_view kNames[] = {"private", "public-read", "public-read-write",
                                           "authenticated-read"};
    out_.headers.add("x-amz-acl", kNames[std::to_underlying(request_.acl)]);
  }
  std::string retained_until() const {
    return http::iso_date(context_.epoch +
                          to_ms(request_.retention.until.time_since_epoch()) / 1000);
  }

  void add_labels() {
    std::string tags;
    for (const auto& [name, value] : tag_set_of(request_.tag.value_or("")))
      tags += fmt::format("{}{}={}", tags.empty() ? "" : "&", name, value);
    if (!tags.empty()) out_.headers.add("x-amz-tagging", tags);
    if (request_.acl != model::Acl::kPrivate) add_acl();
    if (request_.legal_hold) out_.headers.add("x-amz-object-lock-legal-hold", "ON");
    if (request_.retention.mode == model::LockMode::kNone) return;
    out_.headers.add("x-amz-object-lock-mode", lock_mode_name(request_.retention.mode));
    out_.headers.add("x-amz-object-lock-retain-until-date", retained_until());
  }

  // Sends the body in one of the encodings that SDKs use.
  void send_bytes() {
    out_.method = "PUT";
    out_.body = bytes_;
    if (request_.content_number % 5 == 0) add_parameter("trace", "7");
    const bool large = bytes_.size() >= model::kPartBytesMin;
    const bool signs = request_.who != model::Requester::kAnonymous && !large;
    const bool other_way = signs && request_.content_number % 2 == 0;
    if (request_.bad_digest)
      add_md5("other bytes");
    else if (!request_.checksum && !large)
      add_md5(bytes_.text());
    if (!request_.checksum) {
      if (other_way)
        out_.headers.add("x-amz-content-sha256",
                         s3::to_hex(s3::Digest::of(s3::Algorithm::kSha256, bytes_.text())));
      return;
    }
    const std::string crc = s3::to_base64(s3::Digest::of(s3::Algorithm::kCrc32, bytes_.text()));
    other_way ? send_chunked(crc) : out_.headers.add("x-amz-checksum-crc32", crc);
  }

  void send_chunked(const std::string& crc) {
    out_.headers.add("x-amz-content-sha256", "STREAMING-UNSIGNED-PAYLOAD-TRAILER");
    out_.headers.add("content-encoding", "aws-chunked");
    out_.headers.add("x-amz-decoded-content-length", std::to_string(bytes_.size()));
    out_.headers.add("x-amz-trailer", "x-amz-checksum-crc32");
    const std::string chunk =
        bytes_.empty() ? "" : fmt::format("{:x}\r\n{}\r\n", bytes_.size(), bytes_.text());
    const std::string_view end = request_.content_number % 4 == 0 ? "\n\r\n\r\n" : "\r\n\r\n";
    out_.body = Buffer::take(fmt::format("{}0\r\nx-amz-checksum-crc32:{}{}", chunk, crc, end));
  }

  void list(std::string_view subresource, std::string_view after, std::string_view id,
            std::string_view limit) {
    send("GET", subresource);
    add_parameter("encoding-type", "url");
    add_parameter("prefix", request_.prefix);
    add_parameter("delimiter", request_.delimiter);
    add_parameter(limit, std::to_string(request_.limit));
    add_parameter(request_.token.empty() ? after : "continuation-token",
                  request_.token.empty() ? request_.after : request_.token);
    add_parameter(id, request_.id);
  }

  std::string lock_configuration() const {
    std::string text = xml_element("ObjectLockEnabled", "Enabled");
    const std::string rule =
        xml_element("Mode", lock_mode_name(request_.retention.mode)) + xml_element("Days", "1");
    if (request_.retention.mode != model::LockMode::kNone)
      text += xml_element("Rule", xml_element("DefaultRetention", rule));
    return xml_element("ObjectLockConfiguration", text);
  }

  void on_bucket() {
    const bool enables = request_.versioning == model::Versioning::kEnabled;
    switch (request_.verb) {
      case Verb::kList:
        // Requests with a page size of two use version 1 of ListObjects.
        if (request_.limit == 2) return list("", "marker", "", "max-keys");
        add_parameter("list-type", "2");
        return list("", "start-after", "", "max-keys");
      case Verb::kListVersions:
        return list("versions", "key-marker", "version-id-marker", "max-keys");
      case Verb::kListUploads:
        return list("uploads", "key-marker", "upload-id-marker", "max-uploads");
      case Verb::kCreateBucket:
        if (request_.object_lock) out_.headers.add("x-amz-bucket-object-lock-enabled", "true");
        add_acl();
        return send("PUT", "");
      case Verb::kListBuckets: out_.path = "/"; return send("GET", "");
      case Verb::kSetOwnership:
        return send("PUT", "ownershipControls", ownership_document(request_.enables));
      case Verb::kSetPublicAccessBlock:
        return send("PUT", "publicAccessBlock", public_access_document(request_.enables));
      case Verb::kDeleteBucket: return send("DELETE", "");
      case Verb::kGetVersioning: return send("GET", "versioning");
      case Verb::kSetVersioning:
        return send("PUT", "versioning",
                    xml_element("VersioningConfiguration",
                                xml_element("Status", enables ? "Enabled" : "Suspended")));
      case Verb::kGetEncryption: return send("GET", "encryption");
      case Verb::kSetEncryption:
        if (request_.sse == model::Sse::kNone) return send("DELETE", "encryption");
        return send("PUT", "encryption", encryption_document(request_.sse, request_.enables));
      case Verb::kSetDefaultRetention: return send("PUT", "object-lock", lock_configuration());
      case Verb::kSetPolicy:
        if (request_.policy.empty()) return send("DELETE", "policy");
        return send("PUT", "policy", policy_document(request_.policy, context_.bucket, false));
      case Verb::kSetLifecycle:
        if (request_.lifecycle.empty()) return send("DELETE", "lifecycle");
        return send("PUT", "lifecycle", lifecycle_document(request_.lifecycle));
      default: add_acl(); return send("PUT", "acl");
    }
  }

  void copy() {
    const std::string version =
        request_.source_id.empty() ? "" : "?versionId=" + request_.source_id;
    out_.headers.add("x-amz-copy-source",
                     http::percent_encode(context_.bucket + '/' + request_.source, true) + version);
    out_.headers.add("x-amz-metadata-directive",
                     request_.source == request_.key ? "REPLACE" : "COPY");
    if (request_.tag) out_.headers.add("x-amz-tagging-directive", "REPLACE");
    add_labels();
    send("PUT", "");
  }

  // If the gateway overlooks the unknown parameter or header, the request runs as a plain PUT or
  // DELETE.
  void ask_unsupported() {
    struct Unknown {
      std::string_view method;
      std::string_view parameter;
      std::string_view value;
      std::string_view header;
    };
    constexpr Unknown kUnknown[] = {{"PUT", "annotation", "", ""},
                                    {"DELETE", "annotation", "", ""},
                                    {"PUT", "renameObject", "", "x-amz-rename-source"},
                                    {"DELETE", "notInventedYet", "", ""},
                                    {"PUT", "notInventedYet", "", ""},
                                    {"DELETE", "trace", "7", ""},
                                    {"PUT", "UploadID", "7", ""},
                                    {"PUT", "Tagging", "7", ""},
                                    {"PUT", "x-id", "RenameObject", ""},
                                    {"PUT", "", "", "x-amz-write-offset-bytes"},
                                    {"DELETE", "", "", "x-amz-if-not-invented-yet"}};
    const Unknown& unknown = kUnknown[request_.content_number % std::size(kUnknown)];
    if (!unknown.header.empty()) out_.headers.add(unknown.header, "1");
    if (!unknown.parameter.empty()) out_.query.emplace_back(unknown.parameter, unknown.value);
    send(std::string(unknown.method), "");
  }

  void on_object() {
    add_parameter("versionId", request_.id);
    std::string tags;
    for (const auto& [name, value] : tag_set_of(request_.tag.value_or("")))
      tags += xml_element("Tag", xml_element("Key", name) + xml_element("Value", value));
    switch (request_.verb) {
      case Verb::kGetLock: out_.headers.add("x-amz-checksum-mode", "ENABLED"); [[fallthrough]];
      case Verb::kGet: add_parameter("v", "3"); return send("GET", "");
      case Verb::kHead: return send("HEAD", "");
      case Verb::kGetTag: return send("GET", "tagging");
      case Verb::kPut: add_labels(); return send_bytes();
      case Verb::kCopy: return copy();
      case Verb::kDelete: return send("DELETE", "");
      case Verb::kSetTag:
        if (request_.tag == "") return send("DELETE", "tagging");
        return send("PUT", "tagging", xml_element("Tagging", xml_element("TagSet", tags)));
      case Verb::kSetAcl: add_acl(); return send("PUT", "acl");
      case Verb::kSetRetention:
        return send("PUT", "retention", xml_element("Retention", retention()));
      case Verb::kSetLegalHold:
        return send(
            "PUT", "legal-hold",
            xml_element("LegalHold", xml_element("Status", request_.legal_hold ? "ON" : "OFF")));
      default: return ask_unsupported();
    }
  }

  std::string retention() const {
    if (request_.retention.mode == model::LockMode::kNone) return {};
    return xml_element("Mode", lock_mode_name(request_.retention.mode)) +
           xml_element("RetainUntilDate", retained_until());
  }

  void on_upload() {
    add_parameter("uploadId", request_.id);
    switch (request_.verb) {
      case Verb::kBeginUpload:
        if (request_.checksum) out_.headers.add("x-amz-checksum-algorithm", "CRC32");
        add_labels();
        return send("POST", "uploads");
      case Verb::kPutPart:
        add_parameter("partNumber", std::to_string(request_.part));
        return send_bytes();
      case Verb::kComplete:
        out_.body = Buffer::take(completion_document(request_.parts));
        return send("POST", "");
      case Verb::kAbort: return send("DELETE", "");
      default: return send("GET", "");
    }
  }

  const WireContext& context_;
  const model::Request& request_;
  const Buffer bytes_;
  nodes::S3Request out_;
};

}  // namespace

std::vector<std::pair<std::string, std::string>> tag_set_of(const std::string& tag) {
  std::vector<std::pair<std::string, std::string>> tags;
  if (!tag.empty()) tags.emplace_back(model::kTagName, tag);
  if (tag == "blue") tags.emplace_back("shade", "dark");
  return tags;
}

void add_conditions(const model::Request& request, http::Headers& headers) {
  const auto quoted = [](const std::string& etags) {
    return etags == "*" ? etags
                        : fmt::format("\"{}\"", fmt::join(model::etags_in(etags), "\", \""));
  };
  if (!request.if_match.empty()) headers.add("if-match", quoted(request.if_match));
  if (!request.if_none_match.empty()) headers.add("if-none-match", quoted(request.if_none_match));
  if (request.if_length) headers.add("x-amz-if-match-size", std::to_string(*request.if_length));
  if (request.if_ancient) headers.add("x-amz-if-match-last-modified-time", http::http_date(1));
  if (request.length) headers.add("range", fmt::format("bytes=0-{}", *request.length - 1));
}

nodes::S3Request to_s3(const WireContext& context, const std::vector<model::Request>& requests,
                       const Buffer& bytes) {
  S3RequestWriter writer(context, requests.front(), bytes);
  return requests.size() > 1 ? std::move(writer).delete_all(requests) : std::move(writer).one();
}

}  // namespace dogfs::sim
