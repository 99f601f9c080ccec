/* Input: a visit (ports/visit.h) to a real master's port for nodes. A stranger changes nothing and gets no pod, and no
 * node gets a Secret that its pods do not use. */
#include "ports/master.h"

static const struct port node_port = {.number = MASTER_NODE_PORT,
                                      .carries_frames = true,
                                      .credentials = " listed-token node master ",
                                      .state = master_state};

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    visit_initialize(argc, argv);
    master_start();
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    master_visit(&node_port, (struct str){(const char *)data, size});
    return 0;
}
