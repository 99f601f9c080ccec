# The compiler's and the linker's defenses against the exploitation of a memory error. tests/e2e/test_defenses.py reads
# them from the program, and docs/internals/threat-model.md lists them.
include(CheckCCompilerFlag)

# CMake's own setting would compile the modules with -fPIC, which prevents inlining.
add_compile_options(-fPIE)
add_link_options(-pie LINKER:-z,relro,-z,now,-z,noexecstack,-z,separate-code)

# Sanitizers report what these options would hide, such as a signed overflow, so their builds go without them.
if(LOGSHIP_SANITIZE OR LOGSHIP_SANITIZE_THREADS OR CMAKE_C_FLAGS MATCHES "-fsanitize")
  return()
endif()

add_compile_options(-fstack-protector-strong -Wformat -Werror=format-security
                    $<$<COMPILE_LANGUAGE:CXX>:-D_GLIBCXX_ASSERTIONS>)
# A signed overflow wraps, as in HAProxy. OpenSSH traps instead, but an entry that made one master trap would stop all.
add_compile_options(-fno-strict-overflow -fno-strict-aliasing -fno-delete-null-pointer-checks)
# With the last of these, GCC assumes that an array within a struct may be at address zero, and warns of reading it.
if(CMAKE_C_COMPILER_ID STREQUAL GNU AND NOT CMAKE_BUILD_TYPE STREQUAL Debug)
  add_compile_options(--param=min-pagesize=0)
endif()

# The checked functions of the C library need the optimizer. Some compilers define the macro themselves.
if(NOT CMAKE_BUILD_TYPE STREQUAL Debug AND NOT CMAKE_C_FLAGS MATCHES _FORTIFY_SOURCE)
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
endif()

# These options depend on the architecture.
set(defenses -fstack-clash-protection -fcf-protection=full -mbranch-protection=standard)
# A debug build serves Valgrind, which these would blind.
if(NOT CMAKE_BUILD_TYPE STREQUAL Debug)
  list(APPEND defenses -ftrivial-auto-var-init=zero -fzero-call-used-regs=used-gpr)
endif()
set(CMAKE_REQUIRED_FLAGS -Werror)
foreach(option IN LISTS defenses)
  string(MAKE_C_IDENTIFIER "HAS${option}" is_supported)
  check_c_compiler_flag(${option} ${is_supported})
  if(${is_supported})
    add_compile_options(${option})
  endif()
endforeach()
unset(CMAKE_REQUIRED_FLAGS)
