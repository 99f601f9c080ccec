/* The kinds of dynamic resource allocation. schema_init sets these pointers, like those in schema.h. */
#pragma once

struct kind;
extern const struct kind *kind_resourceclaim, *kind_resourceclaimtemplate, *kind_resourceslice,
    *kind_deviceclass, *kind_devicetaintrule;
