// The simulator from C: a put whose reply is lost.
#include <dogfs/sim_c.h>
#include <stdio.h>

static int status_of(dogfs_call* call) {
  const int status = dogfs_wait(call, -1);
  dogfs_free(call);
  return status;
}

int main(void) {
  dogfs_sim* sim = NULL;
  dogfs_client* files = NULL;
  if (status_of(dogfs_sim_start(1, NULL, &sim)) != DOGFS_OK ||
      status_of(dogfs_sim_add_client(sim, &files)) != DOGFS_OK ||
      status_of(dogfs_sim_inject_into_program(sim, DOGFS_PROGRAM_LOST_REPLY, "client:any", 0, 0)) !=
          DOGFS_OK)
    return 1;
  const int put = status_of(dogfs_put(files, "/a", "text", 4, NULL));
  const int found = status_of(dogfs_stat(files, "/a"));
  printf("%s, and %s\n", put == DOGFS_UNKNOWN ? "unknown" : "known",
         found == DOGFS_OK ? "stored" : "missing");
  dogfs_sim_free(sim);
  dogfs_free_client(files);
  return 0;
}
