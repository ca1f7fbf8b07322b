#pragma once
// Evaluation: computes the ExpectedResult for one request against one state of a bucket. Each
// operation notes every refusal that applies, and makes its change in a copy of the state; the
// change counts only if no refusal is certain. Serves one call of rule(); the arguments outlive it.

#include "sim/check/s3/expected_result.h"
#include "sim/check/s3/rights.h"

namespace dogfs::sim::model {

class Evaluation {
 public:
  Evaluation(const AccountFacts& site, const BucketState& bucket, const Request& request,
             const RequestTimes& moment)
      : site_(site), before_(bucket), request_(request), moment_(moment), after_(bucket) {}

  ExpectedResult rule() &&;

 private:
  // The checks that several operations share, defined in evaluation.cc.
  void dispatch();
  void refuse_if(bool certain, Status status);
  void may_refuse_if(bool possible, Status status);
  RightsVerdict right(std::string_view action, const std::string& key, const Version* object) const;
  const Version* source_read_ahead() const;
  void require_right(RightsVerdict right);
  void require_right(std::string_view action, const Version* object = nullptr);
  const Version* open(const std::string& key, const std::string& id, std::string_view action);
  void check_etag(const Version& object, const std::string& etag, bool must_match, Status status);
  void need_to_compare(const Version* object, std::string_view action);
  void check_write_conditions();
  void check_unlocked(const Version& version, bool bypass);
  void check_acl_allowed();
  void check_quotas(uint64_t added);
  bool is_s3() const { return request_.via == Interface::kS3; }

  // Operations on the bucket as a whole, defined in bucket_operations.cc.
  void create_bucket();
  void delete_bucket();
  void configure();
  void list();
  void list_trash();
  void list_buckets();

  // Operations on objects and versions, defined in object_operations.cc.
  Version blank_object() const;
  RightsVerdict right_to_create(std::string_view action) const;
  Version requested_object();
  void store(Version object);
  void delete_current(const std::string& key, bool to_trash);
  void get();
  void put();
  void copy();
  void remove();
  void label();
  void set_retention(Version& version);

  // The rules of server-side encryption, defined in encryption_operations.cc.
  void configure_encryption();
  SseSet new_encryption(Sse asked);
  SseSet kept_encryption(const Version& source);
  void check_customer_key(SseSet stored, Sse offered);
  void hide_digest(Version& object) const;
  void read_ahead_of_copy();

  // Operations on multipart uploads, defined in upload_operations.cc.
  void begin_upload();
  void use_upload();
  void put_part(const Upload& upload);
  void complete(const Upload& upload);

  // File commands that S3 lacks, defined in file_operations.cc.
  void make_directory();
  void rewrite();
  void append();
  void move_tree();
  void restore();

  const AccountFacts& site_;
  const BucketState& before_;
  const Request& request_;
  const RequestTimes moment_;
  BucketState after_;
  Answer answer_{.status = Status::kDone};
  std::vector<Answer> pages_;  // a listing's valid answers, used instead of `answer_`
  Pieces bytes_;
  std::set<Status> certain_, possible_;
};

}  // namespace dogfs::sim::model
