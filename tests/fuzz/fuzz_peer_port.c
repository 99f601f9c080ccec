/* Input: a visit (ports/visit.h) to a real master's port for other masters. No visitor changes anything, even with a
 * master's certificate, because the cluster has no other member. */
#include "ports/master.h"

static const struct port peer_port = {.number = MASTER_PEER_PORT,
                                      .carries_frames = true,
                                      .credentials = "",
                                      .withheld_certificate = "master",
                                      .state = master_state};

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    visit_initialize(argc, argv);
    master_start();
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    master_visit(&peer_port, (struct str){(const char *)data, size});
    return 0;
}
