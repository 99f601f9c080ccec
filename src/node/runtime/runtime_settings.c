#include "node/runtime/runtime_settings.h"

#include "base/mem.h"
#include "node/host/resolv_conf.h"
#include "node/runtime/config_internal.h"
#include "node/runtime/housekeeping.h"
#include "node/runtime/images_internal.h"
#include "node/runtime/runtime_internal.h"
#include "proto/record/record.h"

void runtime_put_settings(const struct runtime *r, struct buf *out)
{
    istr dns = r->cluster_dns;
    mem_auto char *endpoint = mem_printf("unix://%s", cri_socket(r->cri)),
                  *own_logs = mem_printf("%s/logs", r->dir),
                  *log_size = mem_printf("%dMi", LOG_MAX >> 20);
    /* The images of a shared runtime are never collected, which a kubelet expresses as a threshold of 100%. */
    record_write(out,
                 RECORD(FIELD_TEXT("containerRuntimeEndpoint", endpoint),
                        FIELD_TEXT("cgroupDriver", r->cgroups.systemd ? "systemd" : "cgroupfs"),
                        FIELD_BOOL("cgroupsPerQOS", true),
                        FIELD_BOOL("cpuCFSQuota", !r->cgroups.no_limits),
                        FIELD_TEXT("clusterDomain", CLUSTER_DOMAIN),
                        FIELD_IF(dns, FIELD_ARRAY("clusterDNS", FIELD_TEXT(NULL, dns))),
                        FIELD_TEXT("resolvConf", r->resolv_conf ? r->resolv_conf : RESOLV_CONF),
                        FIELD_TEXT("podLogsDir", r->files.logs ? r->files.logs : own_logs),
                        FIELD_TEXT("containerLogMaxSize", log_size),
                        FIELD_INT("containerLogMaxFiles", LOG_FILES),
                        FIELD_INT("imageGCHighThresholdPercent", r->own ? IMAGES_HIGH : 100),
                        FIELD_INT("imageGCLowThresholdPercent", IMAGES_LOW)));
}
