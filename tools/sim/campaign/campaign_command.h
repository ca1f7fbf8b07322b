#pragma once
// `dogfs sim campaign`: a resumable simulation of many seeds, on one machine or in parts on many;
// and `campaign merge`, which joins the parts.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_campaign_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
