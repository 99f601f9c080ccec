#include "node/network/view/own_file.h"

#include "base/files.h"
#include "base/mem.h"
#include "proto/node/network_providers.h"

void own_file_read(const char *dir, struct own_file *out)
{
    mem_auto char *file = mem_printf("%s/own", dir);
    struct buf buf_auto text = BUF_INIT;
    *out = (struct own_file){0};
    if (files_read_all(file, &text, NULL) < 0 || !text.len) return;
    struct str rest = {text.data, text.len}, ranges = {0}, address = {0}, services = {0},
               pods = {0}, providers = {0};
    str_split(&rest, '\n', &ranges);
    str_split(&rest, '\n', &address);
    /* Files from older versions lack the remaining lines. */
    str_split(&rest, '\n', &services);
    str_split(&rest, '\n', &pods);
    str_split(&rest, '\n', &providers);
    out->providers = network_providers_read(providers, NULL);
    if (!ip_ranges_parse(ranges, out->ranges, &out->range_count)) out->range_count = 0;
    if (!ip_parse(address, &out->address)) out->address.size = 0;
    if (!ip_ranges_parse(services, out->services, &out->service_count)) out->service_count = 0;
    if (!ip_ranges_parse(pods, out->pods, &out->pod_count)) out->pod_count = 0;
}

int own_file_write(const char *dir, const struct own_file *own, struct error *err)
{
    mem_auto char *file = mem_printf("%s/own", dir);
    struct buf buf_auto text = BUF_INIT;
    char address[IP_TEXT];
    ip_ranges_write(own->ranges, own->range_count, &text);
    buf_printf(&text, "\n%s\n", ip_text(own->address, address));
    ip_ranges_write(own->services, own->service_count, &text);
    buf_putc(&text, '\n');
    ip_ranges_write(own->pods, own->pod_count, &text);
    buf_putc(&text, '\n');
    if (own->providers) {
        network_providers_write(own->providers, NULL, &text);
        buf_putc(&text, '\n');
    }
    return files_replace(file, text.data, text.len, 0644, own->providers != 0, err);
}
