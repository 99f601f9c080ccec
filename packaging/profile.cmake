# Profile-guided and link-time optimization with GCC. scripts/build-optimized builds one directory twice: first with
# LOGSHIP_PROFILE=record, and after a training run with LOGSHIP_PROFILE=use.
if(NOT CMAKE_C_COMPILER_ID STREQUAL GNU)
  message(FATAL_ERROR "LOGSHIP_PROFILE needs GCC. Use a new build directory, with CC=gcc and CXX=g++.")
endif()
set(profile ${CMAKE_BINARY_DIR}/profile)
# Some warnings depend on what is inlined, and thus on the profile. The ordinary build is the one that enforces them.
add_compile_options(-Wno-error -fprofile-prefix-path=${CMAKE_BINARY_DIR})

if(LOGSHIP_PROFILE STREQUAL record)
  add_library(profile_at_exit OBJECT packaging/profile_at_exit.c)
  add_compile_options(-fprofile-generate=${profile} -fprofile-update=atomic)
  add_link_options(-fprofile-generate LINKER:--wrap=_exit)
  link_libraries(profile_at_exit)
elseif(LOGSHIP_PROFILE STREQUAL use)
  # Code that the training does not reach, such as most of the node agent, is optimized as usual instead of for size.
  # The counts need correction because other threads still run while a process writes them.
  add_compile_options(-fprofile-use=${profile} -fprofile-partial-training -fprofile-correction -fno-plt)
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
  # The code is now generated while linking, and the object files do not record all of the defenses' options.
  get_directory_property(code_options COMPILE_OPTIONS)
  list(FILTER code_options INCLUDE REGEX "^-[fm]")
  add_link_options(${code_options})
  # The optimizer must not apply what it assumes about the C library's free() to its replacement.
  set_source_files_properties(src/base/wiping_free.c PROPERTIES COMPILE_OPTIONS -fno-lto)
else()
  message(FATAL_ERROR "LOGSHIP_PROFILE is '${LOGSHIP_PROFILE}', but must be record, use or OFF.")
endif()
