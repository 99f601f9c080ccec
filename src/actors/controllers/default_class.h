/* Tells how far the controller of the default StorageClass has come. */
#pragma once

struct world;

/* Returns whether the class has ever been created. Somebody may have deleted it since. */
bool default_class_was_created(struct world *w);
