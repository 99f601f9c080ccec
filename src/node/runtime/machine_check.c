#include "base/mem.h"
#include "node/host/exec.h"
#include "node/host/paths.h"
#include "node/host/runtime_find.h"
#include "node/node.h"

#include <unistd.h>

int node_check_machine(const char *dir, struct error *err)
{
    if (geteuid() != 0) return error_set(err, E_DENIED, "running containers requires root");
    if (exec_run(EXEC("containerd", "--version"), NULL, NULL, NULL) < 0)
        return error_set(err, E_UNSUPPORTED,
                         "containerd is not installed (Debian: apt install containerd)");
    mem_auto char *runtime = NULL, *describe = NULL;
    int rc = runtime_find(NULL, dir, &runtime, &describe, err);
    path_remove_tree(dir);
    return rc;
}
