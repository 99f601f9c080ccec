/* Part of every test program: it knows the system's time zones, as logship does. */
#include "base/zone_files.h"
#include "proto/scalar/time_zone.h"

__attribute__((constructor)) static void use_system_zones(void)
{
    time_zone_database = zone_files_read;
}
