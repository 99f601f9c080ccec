/* /logship/address reads and changes the cluster's address setting on masters with --manage-keys. It is restricted to
 * the group system:masters, and its handler runs on an edge thread.
 *
 *   GET              Returns {"setting", "revision", "invalid", "port", "holder", "pending"}. "invalid" is true if the
 *                    stored setting cannot be parsed, and "port" is this master's API port. "holder" names the master
 *                    that holds the floating address, and "pending" the running masters that have not applied the
 *                    setting yet.
 *   PUT ?revision=N  Replaces the setting of that revision with the request body (address_setting.h). A 409 with the
 *                    reason "Busy" means that the setting has changed meanwhile. */
#pragma once

struct request;

void address_endpoint_serve(struct request *r);
