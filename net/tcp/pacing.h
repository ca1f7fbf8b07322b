#pragma once
// Keeps BBR off the connections within one machine. BBR spaces packets out by a timer, which costs
// CPU time and protects no link there. A socket that has begun with BBR stays paced under any other
// algorithm, so the choice is made before the handshake. If the kernel refuses, nothing changes.

#include <string>

namespace dogfs::net {

// The name of a TCP socket's congestion control; empty if the kernel does not tell.
std::string congestion_control(int socket);

// Replaces BBR on a socket that listens, or is about to connect. Gives the name of the replaced
// algorithm; empty: the socket is unchanged.
std::string avoid_pacing(int socket);

// Undoes avoid_pacing() for a connection that was accepted from another machine.
void restore_pacing(int socket, const std::string& replaced);

}  // namespace dogfs::net
