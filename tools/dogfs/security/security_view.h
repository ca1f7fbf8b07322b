#pragma once
// A cluster's security for people and for scripts. These functions only print: text, or with
// --json one object for the report and for each row of a list.

#include "nodes/client/security_admin.h"

namespace dogfs::tool {

class Output;

// Prints the gaps in the cluster's security, upcoming expiries, and the next command to run.
void show_security(Output& output, const nodes::SecurityReport& report);
void show_tokens(Output& output, const nodes::SecurityReport& report);
void show_certificates(Output& output, const nodes::SecurityReport& report);

}  // namespace dogfs::tool
