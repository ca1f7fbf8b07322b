#include "sim/run/runner/mutants.h"

#include "sim/run/runner/drills/backlog_drill.h"
#include "sim/run/runner/drills/drill_mutants.h"
#include "sim/run/workloads/workloads.h"

namespace dogfs::sim {

namespace {

std::vector<Mutant> first_mutants() {
  return {
      {"M1",
       "a vote is given before it is durable",
       {Oracle::kElectionSafety, Oracle::kCommittedLedger, Oracle::kLogMatching},
       "kill"},
      {"M2",
       "copies of entries of earlier terms are counted (Raft figure 8)",
       {Oracle::kCommittedLedger, Oracle::kLeaderCompleteness},
       "elections"},
      {"M3",
       "a vote is given to whoever lacks entries",
       {Oracle::kLeaderCompleteness, Oracle::kCommittedLedger},
       "elections"},
      {"M5",
       "an append is acknowledged before the log is synced",
       {Oracle::kDurability, Oracle::kCommittedLedger, Oracle::kLeaderCompleteness,
        Oracle::kPersistence},
       "power_loss"},
      {"M6",
       "a sync that failed is taken for one that did not",
       {Oracle::kDurability, Oracle::kCommittedLedger, Oracle::kLeaderCompleteness,
        Oracle::kLogMatching, Oracle::kElectionSafety, Oracle::kPersistence},
       "disk.sync_error.effect"},
      {"M7",
       "damage in the middle of the log is taken for a torn tail",
       {Oracle::kPersistence, Oracle::kCommittedLedger, Oracle::kLeaderCompleteness},
       "log_damaged"},
      {"M9",
       "what a received snapshot holds is applied again",
       {Oracle::kStateDigest, Oracle::kCommittedLedger},
       "snapshots_restored"},
      {"M11",
       "members change before an entry of the leader's own term is committed",
       {Oracle::kQuorumIntersection, Oracle::kElectionSafety, Oracle::kCommittedLedger},
       "membership_changes"},
      {"M12",
       "a configuration is gone by when it is committed, not when it is appended",
       {Oracle::kQuorumIntersection, Oracle::kElectionSafety, Oracle::kCommittedLedger},
       "membership_changes"},
      {"M14",
       "a leader answers reads without a quorum",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch},
       "elections"},
      {"M15",
       "sessions are left out of snapshots",
       {Oracle::kStateDigest, Oracle::kExactlyOnce, Oracle::kInvariants},
       "snapshots_restored"},
      {"M16",
       "terms rise on every timeout: no pre-vote, no check of the quorum",
       {Oracle::kLiveness},
       "partition_one_way"},
  };
}

std::vector<Mutant> later_mutants() {
  return {
      {"M17",
       "a put is acknowledged with k shards, or a shard before it is synced",
       {Oracle::kDurability},
       "power_loss"},
      {"M23",
       "a block is garbage though a copy refers to it",
       {Oracle::kDurability, Oracle::kInvariants},
       "operations.done"},
      {"M28",
       "a shard file is published without syncing its directory",
       {Oracle::kDurability},
       "disk.lost_entry.effect"},
      {"M30", "a leader whose disk hangs goes on leading", {Oracle::kLiveness}, "disk_stall"},
      {"M33",
       "a snapshot names the present term as that of its last entry",
       {Oracle::kLogMatching, Oracle::kCommittedLedger},
       "snapshots_restored"},
      {"M34", "a client asks a leader of long ago for ever", {Oracle::kLiveness}, "partition"},
      {"M36",
       "an append is acknowledged when its primary alone has it",
       {Oracle::kDurability, Oracle::kLinearizability},
       "appends"},
      {"M37",
       "the shortest replica of a sealed block wins",
       {Oracle::kDurability, Oracle::kLinearizability},
       "appends"},
      {"M38",
       "a sealed replica takes what a primary of before sends",
       {Oracle::kDurability, Oracle::kLinearizability, Oracle::kInvariants},
       "appends"},
      {"M39",
       "a directory is moved into itself",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch, Oracle::kInvariants},
       "elections"},
      {"M40",
       "a replica answers a seal before it is durable",
       {Oracle::kPersistence, Oracle::kDurability, Oracle::kLinearizability, Oracle::kInvariants},
       "appends"},
      {"M41",
       "a primary that was started anew goes on in the same epoch",
       {Oracle::kDurability, Oracle::kLinearizability, Oracle::kInvariants},
       "appends"},
      {"M42",
       "a block's primary does not learn which records the one before holds",
       {Oracle::kExactlyOnce},
       "appends"},
      {"M43",
       "a blank disk votes under its old node id",
       {Oracle::kLeaderCompleteness, Oracle::kCommittedLedger, Oracle::kElectionSafety},
       "lost_disk"},
      {"M46", "leases and sessions expire by the wall clock", {Oracle::kExpiry}, "wall_clock"},
      {"M490",
       "the checksum of a frame with bulk bytes is not compared",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kLinearizability},
       "corruption.effect"},
      {"M491",
       "the cluster is upgraded although a metadata server runs an older build",
       {Oracle::kLockout},
       "admin_upgrade.effect"},
      {"M101", "a writer does not wait for a slow server", {Oracle::kCrash}, "disk_slow", true},
  };
}

// Of what is made anew or moved.
std::vector<Mutant> repair_mutants() {
  return {
      {"M19",
       "a repair is committed though the block's placement has changed since",
       {Oracle::kDurability, Oracle::kInvariants, Oracle::kSpace},
       "blocks_repaired"},
      {"M20",
       "a chunk server reads a shard without its checksums, for repairs too",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kRedundancy},
       "disk.bit_rot.effect"},
      {"M22", "repairs and moves ignore zones", {Oracle::kRedundancy}, "blocks_repaired"},
      {"M26",
       "a repair that came to nothing is never tried again",
       {Oracle::kRedundancy},
       "blocks_repaired"},
      {"M112",
       "blocks are repaired by age, whatever their margin",
       {Oracle::kRedundancy},
       "blocks_repaired",
       true},
      {"M45",
       "a repair whose commit is refused deletes its copy",
       {Oracle::kDurability},
       "blocks_repaired"},
      {"M420",
       "shard reports raise no suspicion against shards of blocks without a row",
       {Oracle::kSpace},
       "drill_orphans_without_row"},
      {"M44",
       "a shard that no row names is deleted without a log entry that says so",
       {Oracle::kDurability, Oracle::kRedundancy, Oracle::kInvariants},
       "blocks_repaired"},
  };
}

// Each shows that drawn runs reach a corner.
std::vector<Mutant> corner_mutants() {
  return {
      {"M113",
       "an upload that a restarted server forgot counts as stored",
       {Oracle::kDurability},
       "kill",
       true},
      {"M114",
       "a file of unannounced length loses a last block that is full",
       {Oracle::kDurability, Oracle::kWrongBytes, Oracle::kLinearizability},
       "census_puts"},
      {"M115",
       "a late, shorter append cuts a follower's log",
       {Oracle::kPersistence, Oracle::kCommittedLedger, Oracle::kLeaderCompleteness,
        Oracle::kLiveness},
       "log_entries"},
      {"M116", "a pre-vote that comes late counts as a vote", {Oracle::kElectionSafety}, "clog"},
      {"M117",
       "a leader that is cut off renews its own lease",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch},
       "partition"},
      {"M118",
       "a sound shard that a report left out counts as lost",
       {Oracle::kVerdict},
       "shards_lost"},
      {"M150", "the scrub skips some shards", {Oracle::kScrub}, "disk.bit_rot"},
      {"M151", "the scrub has a sound shard recorded as lost", {Oracle::kVerdict}, "shards_lost"},
      {"M119",
       "a deletion is confirmed, and the shard stays",
       {Oracle::kInvariants, Oracle::kSpace},
       "census_shards"},
  };
}

// Of pins, placement, verdicts, imports, restores and late deletions.
std::vector<Mutant> safekeeping_mutants() {
  return {
      {"M475", "a pinned file is dropped like any other", {Oracle::kDurability}, "pinned_reads"},
      {"M476", "the pin of an open file is never renewed", {Oracle::kExpiry}, "long_pins"},
      {"M3100",
       "a leader goes on with the knowledge of its last term",
       {Oracle::kExpiry},
       "",
       true},
      {"M477",
       "only repairs and moves spread a block over zones",
       {Oracle::kSpread},
       "placements_with_choice"},
      {"M478",
       "a shard that gave a passing read error is not read again",
       {Oracle::kVerdict},
       "passing_read_errors"},
      {"M479", "an import leaves append blocks open", {Oracle::kInvariants}, "imports_judged"},
      {"M480", "an import turns the trash off", {Oracle::kInvariants}, "imports_judged"},
      {"M481",
       "REST restores the current version, whichever was asked for",
       {Oracle::kS3Model},
       "objects.rest_version_restores"},
      {"M482",
       "a restore from the trash over REST replaces an object",
       {Oracle::kS3Model},
       "objects.rest_restores"},
      {"M3200", "a native restore from the trash replaces a file", {Oracle::kS3Model}, ""},
      {"M3201", "the text of an export lacks the modes", {Oracle::kInvariants}, "exports_judged"},
      {"M483",
       "a sweeper that was held up deletes whichever object has the key",
       {Oracle::kS3Model},
       "held_up.sweepers"},
      {"M484",
       "an order that was held up deletes a shard that was put there again",
       {Oracle::kDurability},
       "drill_orders_outdated"},
  };
}

// Of gateways.
std::vector<Mutant> gateway_mutants() {
  constexpr std::pair<std::string_view, std::string_view> kBugs[] = {
      {"M110", "If-None-Match of a write is ignored"},
      {"M111", "a file in the way of a key is dropped, not moved into the directory"},
      {"M120", "a gateway ignores a query parameter that it does not know"},
      {"M330", "a read is refused for an application's own query parameter"},
      {"M331", "an upload ignores a parameter of S3 that has a value"},
      {"M332", "the owner of a bucket is told that its name is taken"},
      {"M170", "a directory with a quota goes with its last key"},
      {"M171", "a page of versions skips the versions behind a deleted one"},
      {"M172", "a lifecycle counts from when a noncurrent version was written"},
      {"M173", "a write under suspended versioning destroys a version with an id"},
      {"M174", "a new version gets no default retention"},
      {"M175", "no version becomes current when the delete marker is removed"},
      {"M176", "the upgrade reverses the order of noncurrent versions"},
      {"M177", "a request is judged by old settings of its bucket"},
      {"M178", "If-Match passes on a delete marker"},
      {"M179", "a native put makes no version"},
      {"M180", "a bucket with only noncurrent versions can be deleted"},
      {"M181", "a delete of a version ignores its lock"},
      {"M182", "a delete through S3 skips the trash"},
      {"M183", "a completion accepts a part that was replaced"},
      {"M184", "a completion leaves its multipart upload open"},
      {"M185", "a native rm makes no delete marker"},
      {"M186", "a listing misses directories with shorter names"},
      {"M187", "the bypass of governance lifts a compliance retention"},
      {"M190", "a Deny of the bucket policy yields to the user's own policy"},
      {"M191", "a request for a version is judged by the action for the current version"},
      {"M192", "the conditions of a bucket policy see no facts of the request"},
      {"M265", "any customer key passes for the key of an object"},
      {"M266", "an object with a customer key has its MD5 as its ETag"},
      {"M267", "a copy that asks for another key keeps the key of its source"},
      {"M268", "a put keeps the key of a bucket whose encryption has changed"},
      {"M269", "a part is stored without the key of its upload"},
      {"M342", "a later round of a download begins at the first byte again"},
      {"M5100", "after a short write, a piece of an answer begins again"},
  };
  std::vector<Mutant> all;
  for (const auto& [id, what] : kBugs) all.push_back({id, what, {Oracle::kS3Model}, "objects"});
  all.push_back({"M275",
                 "a packed put that the gateway refuses goes on as an upload",
                 {Oracle::kS3Model},
                 "objects",
                 true});
  constexpr std::pair<std::string_view, std::string_view> kOfSignOn[] = {
      {"M270", "a session policy is ignored"},
      {"M271", "temporary credentials do not expire"},
      {"M272", "the audience of a provider's token is not checked"},
      {"M273", "the signature of a provider's token is not checked"},
      {"M274", "temporary credentials keep the policies that they had at first use"},
      {"M340", "AssumeRole ignores its session policy"},
      {"M341", "temporary credentials outlive the access key that asked for them"},
  };
  for (const auto& [id, what] : kOfSignOn)
    all.push_back({id, what, {Oracle::kRights}, "sign_on.admitted"});
  all.push_back({"M393",
                 "a gateway takes an access key that has expired",
                 {Oracle::kRights},
                 "sign_on.expired_key"});
  for (const Mutant& mutant : safekeeping_mutants()) all.push_back(mutant);
  return all;
}

// Of what is stored once for many: packs, and blocks that are known by their content.
std::vector<Mutant> storage_mutants() {
  return {
      {"M102", "a deletion is confirmed, and the append log stays", {Oracle::kSpace}, "appends"},
      {"M103",
       "what several files share of a pack is never compacted",
       {Oracle::kSpace},
       "pack_moves"},
      {"M450",
       "a late shard is committed as if it lay on the spare server",
       {Oracle::kDurability},
       "shards_sent_elsewhere"},
      {"M440",
       "a later step of a copy begins one block too far",
       {Oracle::kInvariants, Oracle::kCrash, Oracle::kDurability},
       "copy_steps"},
      {"M104",
       "moved bytes are looked for at the start of their new block",
       {Oracle::kDurability, Oracle::kLinearizability, Oracle::kWrongBytes, Oracle::kInvariants},
       "pack_moves"},
      {"M105",
       "a block is known until its last shard is deleted, and given as long",
       {Oracle::kDurability, Oracle::kInvariants},
       "blocks_deduplicated"},
      {"M106",
       "a packed put is acknowledged when one server alone has its bytes",
       {Oracle::kDurability},
       "packed_puts"},
      {"M107",
       "a blank directory takes the place of a server that the cluster knows",
       {Oracle::kIdentity},
       "missing_mount"},
  };
}

// Of what an operator is told.
std::vector<Mutant> operations_mutants() {
  return {
      {"M160", "shard reports leave append logs out", {Oracle::kStatus}, "drill_disks_replaced"},
      {"M161",
       "the status does not wait for the report of a restarted server",
       {Oracle::kStatus},
       "drill_disks_replaced"},
      {"M162",
       "ok-to-stop overlooks what a block lacks already",
       {Oracle::kStatus},
       "stops_allowed"},
      {"M163", "a drain plan ignores how full its targets are", {Oracle::kStatus}, "status_whole"},
      {"M451", "a slow leader keeps leading", {Oracle::kService}, "clog.effect"},
      {"M452",
       "a slow leader hands over to a member that is just as slow",
       {Oracle::kLiveness},
       "clog.effect",
       true},
      {"M455", "a sound leader hands over", {Oracle::kFalseAlarm}, "slow_leader_handovers"},
      {"M465", "slow servers get new shards", {Oracle::kService}, "servers_called_slow"},
      {"M466", "a slow server never comes back", {Oracle::kSlowServers}, "servers_called_slow"},
      {"M467",
       "a fixed latency decides which servers are slow",
       {Oracle::kSlowServers},
       "all_chunk_links_slow"},
      {"M164",
       "a full server is chosen for new shards like any other",
       {Oracle::kStatus},
       "status_whole"},
      {"M165",
       "a block without a margin waits for its dead servers",
       {Oracle::kRepairBound},
       "drill_servers_stopped"},
      {"M166", "metadata from old copies are believed", {Oracle::kRollback}, "drill_rollbacks"},
      {"M300",
       "a lowered inline size is demanded of clients that know the old one",
       {Oracle::kLinearizability},
       "inline_size_lowered"},
      {"M301",
       "new clients are told the inline size from before it was lowered",
       {Oracle::kLinearizability},
       "inline_size_lowered"},
  };
}

// Of what a leader believes.
std::vector<Mutant> overload_mutants() {
  return {
      {"M470",
       "an overloaded server refuses nothing",
       {Oracle::kService, Oracle::kLiveness},
       "arrivals_refused"},
      {"M471",
       "Raft waits behind the requests of clients",
       {Oracle::kService, Oracle::kLiveness},
       "arrivals_refused"},
      {"M472",
       "clients retry without a budget",
       {Oracle::kService, Oracle::kLiveness},
       "refused_for_overload"},
      {"M473",
       "commands are proposed however many wait in the log",
       {Oracle::kService, Oracle::kSituation},
       "arrivals_refused",
       true},
  };
}

std::vector<Mutant> leadership_mutants() {
  return {
      {"M130",
       "a lease makes no allowance for the drift of clocks",
       {Oracle::kLease},
       "leases_judged"},
      {"M131",
       "a follower acknowledges entries that its leader has not verified",
       {Oracle::kMatchIndex},
       "elections"},
      {"M133",
       "a lease outlasts the promise of the followers by a tick",
       {Oracle::kLease},
       "leases_judged"},
      {"M132", "pre-votes are kept as votes of the next term", {Oracle::kVotes}, "elections"},
      {"M5500",
       "a deferred follower counts as if it had the entries",
       {Oracle::kLeaderCompleteness, Oracle::kCommittedLedger},
       "elections"},
      {"M5501",
       "a frame that is written over the log's zeros is not synced",
       {Oracle::kPersistence, Oracle::kCommittedLedger, Oracle::kLeaderCompleteness},
       "power_loss"},
  };
}

std::vector<Mutant> read_mutants() {
  return {
      {"M193",
       "a read behind a border of checksum units within a cell begins at that border",
       {Oracle::kWrongBytes, Oracle::kS3Model},
       "open_reads"},
      {"M194",
       "the reads of a frame all get its first bytes",
       {Oracle::kWrongBytes, Oracle::kS3Model, Oracle::kLinearizability},
       "operations.done"},
      {"M195",
       "followers that confirmed an earlier read count for every later read",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch, Oracle::kS3Model,
        Oracle::kWrongBytes},
       "elections"},
      {"M196",
       "an open file takes the blocks that the file has got since",
       {Oracle::kWrongBytes},
       "open_files_cut"},
      {"M197",
       "the cache knows bytes by their file, and is stale after a cut",
       {Oracle::kWrongBytes},
       "open_files_cut"},
      {"M521",
       "a guessed read is delivered, whichever blocks the leader names",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch, Oracle::kWrongBytes,
        Oracle::kDurability},
       "gets_guessed"},
      {"M522",
       "the direct path of a shard skips its checksums",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kS3Model, Oracle::kRedundancy},
       "disk.bit_rot.effect"},
      {"M5000",
       "the reader does not verify stored bytes",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kS3Model},
       "stored_sends_spoiled"},
      {"M5001",
       "stored bytes are sent with a fresh checksum, which covers their damage",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kS3Model},
       "stored_sends_spoiled"},
      {"M523",
       "the direct path of a packed file skips its checksum",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kS3Model},
       "disk.bit_rot.effect"},
  };
}

std::vector<Mutant> identity_mutants() {
  return {
      {"M200", "the table of methods is not asked", {Oracle::kRights}, "secure_runs"},
      {"M201", "a certificate's signature is not checked", {Oracle::kRights}, "secure_runs"},
      {"M202", "an issuer need not be an authority", {Oracle::kRights}, "secure_runs"},
      {"M203", "the certificate's key need not be the key shown", {Oracle::kRights}, "secure_runs"},
      {"M204", "a revoked key still counts", {Oracle::kRights}, "keys_ended"},
      {"M205",
       "a connection keeps its principal after a change of trust",
       {Oracle::kRights},
       "admitted.new_server"},
      {"M206", "a client believes a server of any role", {Oracle::kRights}, "secure_runs"},
      {"M207", "a token works twice", {Oracle::kRights}, "admitted.new_server"},
      {"M208", "a token does not expire", {Oracle::kRights}, "secure_runs"},
      {"M209", "a token's role is not checked", {Oracle::kRights}, "secure_runs"},
      {"M210",
       "a used token is refused to its own server, whose reply was lost",
       {Oracle::kLockout},
       "admitted.new_server"},
      {"M211", "a Raft message need not match its connection", {Oracle::kRights}, "secure_runs"},
      {"M212", "a chunk server reports for any node", {Oracle::kRights}, "secure_runs"},
      {"M213", "a retired authority still counts", {Oracle::kRights}, "authorities_retired"},
      {"M350", "commands keep a retired root key", {Oracle::kRights}, "root_keys_retired"},
      {"M351",
       "a key made during a replacement is left behind",
       {Oracle::kLockout, Oracle::kRights},
       "root_keys_replaced"},
      {"M352",
       "secrets stay sealed for a retired root key",
       {Oracle::kRights},
       "root_keys_retired"},
      {"M353", "a gateway outlives its root key", {Oracle::kRights}, "root_keys_retired"},
      {"M214", "any endorsement is believed", {Oracle::kRights}, "secure_runs"},
      {"M215", "removal does not revoke", {Oracle::kRights}, "admitted.new_server"},
      {"M216",
       "the state of trust is not saved to disk",
       {Oracle::kRights, Oracle::kLockout},
       "power_loss",
       true},
  };
}

// Of servers' keys in the procedures of an operator.
std::vector<Mutant> server_key_mutants() {
  return {
      {"M360",
       "a token is dropped because the key offered with it was revoked",
       {Oracle::kLockout, Oracle::kLiveness},
       "servers_readmitted",
       true},
      {"M361", "a new disk gets no key", {Oracle::kLockout}, "drill_keyless_disks"},
      {"M362",
       "the key on a disk that was given up stays valid",
       {Oracle::kRights},
       "drill_keys_discarded"},
      {"M363",
       "a forced recovery leaves the keys of lost servers valid",
       {Oracle::kRights},
       "drill_keys_discarded"},
      {"M364",
       "the plan of a revocation counts on servers that are down",
       {Oracle::kDurability},
       "drill_revocations"},
      {"M365",
       "a conversion waits for deletions on a dead server",
       {Oracle::kRedundancy},
       "",
       true},
  };
}

// Of the rights of users and chunk servers at the metadata leader.
std::vector<Mutant> rights_mutants() {
  constexpr std::pair<std::string_view, std::string_view> kBugs[] = {
      {"M220", "a command is applied although the state that it was judged by has changed"},
      {"M221", "a session serves any key"},
      {"M222", "a metadata server keeps users as it first read them"},
      {"M223", "a disabled user's key still counts"},
      {"M224", "a directory whose name begins with a dot counts as a bucket"},
      {"M225", "the leader keeps a bucket's policy as it first read it"},
      {"M226", "a handle needs neither its path nor a ticket"},
      {"M227", "a tree is judged by its top directory alone"},
      {"M228", "a copy needs no right to read its source"},
      {"M229", "users write the labels of S3"},
      {"M230", "a put needs no right"},
      {"M231", "the removal of a file needs no right"},
      {"M232", "stat and list need no right"},
      {"M233", "the location of a file needs no right"},
      {"M234", "the roles of an operation are not asked"},
  };
  std::vector<Mutant> all;
  for (const auto& [id, what] : kBugs)
    all.push_back({id, what, {Oracle::kRights, Oracle::kLockout}, "admitted.user_at_work"});
  all.push_back({"M460",
                 "a relayed request has the rights of its relay",
                 {Oracle::kRights, Oracle::kLockout},
                 "requests_relayed"});
  all.push_back(
      {"M462", "any caller may vouch for another", {Oracle::kRights}, "admitted.relayed_admin"});
  return all;
}

std::vector<Mutant> capability_mutants() {
  return {
      {"M235", "a capability's signature is not checked", {Oracle::kRights}, "secure_runs"},
      {"M236", "a capability serves any client", {Oracle::kRights}, "secure_runs"},
      {"M237", "a capability serves for any block", {Oracle::kRights}, "secure_runs"},
      {"M238", "a capability allows any operation", {Oracle::kRights}, "secure_runs"},
      {"M239", "a capability's range is not checked", {Oracle::kRights}, "secure_runs"},
      {"M240", "a capability's terms are not checked", {Oracle::kRights}, "secure_runs"},
      {"M241", "a capability never expires", {Oracle::kRights}, "secure_runs"},
      {"M242", "further reads of a frame need no capability", {Oracle::kRights}, "secure_runs"},
      {"M243", "anybody may go on with an upload", {Oracle::kRights}, "secure_runs"},
      {"M244", "a part of a block gets the whole block", {Oracle::kRights}, "secure_runs"},
      {"M245", "a packed file needs no receipt", {Oracle::kRights}, "secure_runs"},
      {"M388", "a receipt leaves out the length", {Oracle::kRights}, "secure_runs"},
      {"M389", "the tag of a capability leaves out its kind", {Oracle::kRights}, "secure_runs"},
      {"M392", "a receipt leaves out the offset", {Oracle::kRights}, "secure_runs"},
      {"M246", "a repeated record earns a receipt", {Oracle::kRights}, "secure_runs"},
      {"M247", "a user's upload replaces a shard", {Oracle::kRights}, "secure_runs"},
      {"M248", "a read does not renew its capability", {Oracle::kLockout}, "secure_runs"},
      {"M249", "an upload does not renew its capability", {Oracle::kLockout}, "secure_runs"},
      {"M290", "users share the names of records", {Oracle::kRights}, "secure_runs"},
      {"M291", "an upload may exceed its capability", {Oracle::kRights}, "secure_runs"},
      {"M292", "the digests of users are believed", {Oracle::kRights}, "secure_runs"},
  };
}

std::vector<Mutant> relay_mutants() {
  return {
      {"M3300",
       "a caller keeps a relay that refuses connections",
       {Oracle::kService},
       "faults_of_relays"},
      {"M3301",
       "a caller keeps a relay that is unresponsive",
       {Oracle::kService},
       "faults_of_relays"},
      {"M461", "no request goes through a relay", {Oracle::kService}, "requests_relayed"},
  };
}

std::vector<Mutant> network_mutants() {
  const std::vector<Oracle> unserved = {Oracle::kService, Oracle::kLiveness};
  return {
      {"M6601",
       "the limit of a call measures its age, not its progress",
       {Oracle::kWire, Oracle::kService},
       ""},
      {"M6602", "reads hedge by age, without a budget", {Oracle::kWire}, "wire_transfers"},
      {"M6603", "the election timeout is fixed", unserved, "far_voters"},
      {"M6604", "callers do not learn of new metadata servers", unserved, "servers_retired"},
      {"M6605", "reads ignore the near replica", {Oracle::kWire}, "wire_near_reads"},
      {"M6606",
       "a second open of a shard drops the first handle",
       {Oracle::kWire},
       "wire_transfers"},
      {"M6608", "the late answer of a name server is dropped", unserved, "slow_names.effect"},
      {"M6609", "a member without a leader does not greet its --join addresses", unserved,
       "new_address_of_all"},
  };
}

std::vector<Mutant> all_mutants() {
  std::vector<Mutant> all = first_mutants();
  for (const Mutant& mutant : later_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : backlog_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : network_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : relay_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : small_drill_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : repair_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : storage_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : gateway_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : corner_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : operations_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : leadership_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : overload_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : read_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : identity_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : server_key_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : rights_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : capability_mutants()) all.push_back(mutant);
  for (const WorkloadKind& kind : workload_kinds())
    for (const auto& some : kind.mutants) all.insert(all.end(), some.begin(), some.end());
  return all;
}

}  // namespace

const std::vector<Mutant>& mutants() {
  static const std::vector<Mutant> kMutants = all_mutants();
  return kMutants;
}

const Mutant& canary() {
  static const Mutant kCanary = {
      "CANARY", "an oracle that fires on nothing", {Oracle::kCanary}, ""};
  return kCanary;
}

}  // namespace dogfs::sim
